package io.github.coordsvc.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Every call may be repeated, so each tries all replicas, the last one that answered first. */
final class Service {
  private static final String PROBLEM = "urn:coordsvc:problem:";

  /** A proxy's page may have any status. Every answer that this package needs has one of these. */
  private static final List<String> RESULT_KEYS =
      List.of("outcome", "epoch", "added", "items", "owners", "saved");

  final Coordsvc settings;
  final Transport transport;
  private final List<String> replicas = new ArrayList<>();

  Service(Coordsvc settings) {
    this.settings = settings;
    for (String url : String.join(",", settings.servers).split(",")) {
      if (!url.isBlank()) {
        replicas.add(checked(url.strip().replaceAll("/+$", "")));
      }
    }
    if (replicas.isEmpty()) {
      throw new IllegalArgumentException(
          "no server is set; give a URL such as http://127.0.0.1:8080");
    }
    token(); // a wrong token or file is reported at once
    transport = new Transport(settings.caFile);
  }

  private static String checked(String url) {
    if (url.contains("@")) {
      throw new IllegalArgumentException(
          "a server's URL has a user or password; set a token instead");
    }
    try {
      HttpRequest.newBuilder(URI.create(url));
      return url;
    } catch (IllegalArgumentException e) {
      String hint = url.contains("_") ? "; Java takes no underscore in a host's name" : "";
      throw new IllegalArgumentException(
          "\"" + url + "\" is not a URL such as http://127.0.0.1:8080" + hint);
    }
  }

  String token() {
    String token = settings.token.get().replace("\uFEFF", "").strip(); // a byte order mark
    if (!token.matches("[!-~]*")) {
      throw new IllegalArgumentException("the token has a space or a character that no token has");
    }
    return token;
  }

  String workloadPath() {
    return "/v1/workloads/" + Call.escape(settings.group);
  }

  private synchronized List<String> replicas() {
    return List.copyOf(replicas);
  }

  /** Returns the replica that has answered last. */
  synchronized String answering() {
    return replicas.get(0);
  }

  private synchronized void prefer(String replica) {
    replicas.remove(replica);
    replicas.add(0, replica);
  }

  /** Makes the next call begin at the next replica, because this one has not answered in time. */
  synchronized void passOver() {
    Collections.rotate(replicas, -1);
  }

  /**
   * Returns how long one replica has for a last message. If it hangs, time is left for the next.
   */
  double farewellTimeout() {
    return replicas().size() > 1 ? 0.5 : Call.TIMEOUT;
  }

  /** Returns whether any replica runs, with or without a leader. */
  boolean isAlive() {
    for (String replica : replicas()) {
      try {
        if (send(replica, Call.get("/livez").within(1)).statusCode() == 200) {
          return true;
        }
      } catch (UnreachableException expected) {
        // The next replica may run.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    return false;
  }

  /** Throws RefusedException or UnreachableException. */
  Fields call(Call call) throws InterruptedException {
    List<UnreachableException> failures = new ArrayList<>();
    for (String replica : replicas()) {
      try {
        return ask(replica, failures.isEmpty() ? call : call.holding(0, ""));
      } catch (UnreachableException e) {
        failures.add(e);
      }
      if (Time.now() > call.until()) {
        break;
      }
    }
    throw joined(failures);
  }

  /** Is like call, without blocking. */
  CompletableFuture<Fields> submit(Call call) {
    CompletableFuture<Fields> answer = new CompletableFuture<>();
    inBackground(() -> call(call), answer, answer::completeExceptionally);
    return answer;
  }

  /**
   * Sends a long poll to two replicas, and completes with the first answer. So one that begins to
   * hang delays nothing.
   */
  CompletableFuture<Fields> waitAtTwo(Call call) {
    List<String> asked = replicas().stream().limit(2).toList();
    List<UnreachableException> failures = new ArrayList<>();
    CompletableFuture<Fields> first = new CompletableFuture<>();
    Consumer<Exception> failed =
        failure -> {
          if (!(failure instanceof UnreachableException outage)) {
            first.completeExceptionally(failure);
            return;
          }
          synchronized (failures) {
            failures.add(outage);
            if (failures.size() == asked.size()) {
              passOver(); // or a third replica would never be asked
              first.completeExceptionally(joined(failures));
            }
          }
        };
    asked.forEach(replica -> inBackground(() -> ask(replica, call), first, failed));
    return first;
  }

  private static void inBackground(
      Callable<Fields> ask, CompletableFuture<Fields> answer, Consumer<Exception> failed) {
    Background.REQUESTS.execute(() -> {
      try {
        answer.complete(ask.call());
      } catch (Exception e) {
        failed.accept(e);
      } catch (OutOfMemoryError e) {
        failed.accept(new UnreachableException(e.toString(), 0));
      }
    });
  }

  private static UnreachableException joined(List<UnreachableException> failures) {
    return new UnreachableException(
        failures.stream().map(Throwable::getMessage).collect(Collectors.joining("; ")),
        failures.stream().mapToDouble(failure -> failure.retryAfter).max().orElse(0));
  }

  private Fields ask(String replica, Call call) throws InterruptedException {
    HttpResponse<String> response = send(replica, call);
    int status = response.statusCode();
    Fields answer = Fields.read(response.body());
    if (status < 300 && RESULT_KEYS.stream().anyMatch(answer::has)) {
      transport.worked();
      prefer(replica);
      return answer;
    }
    if (!answer.text("type").startsWith(PROBLEM)) {
      transport.renew();
      throw new UnreachableException(
          replica + ": the answer " + status + " is not from coordsvc; check the URL and the proxy",
          0);
    }
    String detail = answer.text(answer.has("detail") ? "detail" : "title");
    if (status >= 500) {
      transport.renew(); // a balancer may lead a new connection to another replica
    } else if (status != 408 && status != 429) {
      throw new RefusedException(status, answer.text("type").substring(PROBLEM.length()), detail);
    }
    String wait =
        response.headers().firstValue("Retry-After").filter(s -> s.matches("\\d{1,9}")).orElse("0");
    throw new UnreachableException(
        replica + ": " + status + " " + detail, status == 429 ? Integer.parseInt(wait) : 0);
  }

  private HttpResponse<String> send(String replica, Call call) throws InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(replica + call.path() + call.held()))
            .header("Coordsvc-Keep-Alive", "true")
            .header("Prefer", "return=minimal")
            .header("User-Agent", "coordsvc-java");
    if (call.body() != null) {
      request.header("Content-Type", "application/json");
      request.method(call.method(), HttpRequest.BodyPublishers.ofString(Json.write(call.body())));
    }
    try {
      String token = token();
      if (!token.isEmpty()) {
        request.header("Authorization", "Bearer " + token);
      }
      return transport.send(request, call.timeout() + call.hold());
    } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
      if (e instanceof HttpTimeoutException) {
        transport.renew();
      } else {
        transport.failed();
      }
      throw new UnreachableException(replica + ": " + e, 0);
    }
  }
}
