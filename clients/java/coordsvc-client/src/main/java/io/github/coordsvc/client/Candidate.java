package io.github.coordsvc.client;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** The calls of one identity in one election, and its lease by this process's clock. */
final class Candidate {
  /** Envoy ends a request after 15 s by default. */
  private static final double LONGEST_WAIT = 10;

  final String name;
  final String identity;

  private final Service service;
  private final double ttl;
  private final CompletableFuture<Void> closed;
  private volatile double deadline;

  /** The epoch of the last term that it lost. It never leads under that epoch again. */
  private long lostEpoch;

  private boolean answered;

  Candidate(Service service, String name, double ttl, CompletableFuture<Void> closed) {
    this.service = service;
    this.name = name;
    this.ttl = ttl;
    this.closed = closed;
    identity = service.settings.instanceIdOrDefault() + "/" + UUID.randomUUID();
  }

  boolean leads() {
    return Time.now() < deadline;
  }

  /** A twentieth of the lease is for clocks of different rates. */
  private void extendFrom(double sent) {
    deadline = sent + ttl * 0.95;
  }

  private String path(String verb) {
    return "/v1/elections/"
        + Call.escape(name)
        + verb
        + "?group="
        + Call.escape(service.settings.group);
  }

  private CompletableFuture<Fields> post(String verb, Map<String, Object> keys, double timeout) {
    Map<String, Object> body = new HashMap<>(keys);
    body.put("identity", identity);
    return service.submit(Call.post(path(verb), body).within(Math.min(timeout, ttl / 3)));
  }

  /** The epoch 0 means any term of this identity. If the call fails, the lease runs out. */
  void release(long epoch) {
    deadline = 0;
    post("/release", Map.of("epoch", epoch), service.farewellTimeout())
        .exceptionally(failure -> null)
        .join();
  }

  /**
   * Gives a lost term up. If only the answers were lost, the renewals have kept its lease alive.
   */
  void abandon(long epoch) {
    lostEpoch = epoch;
    release(epoch);
  }

  /** Returns the epoch of a new term, or 0 if the elector was closed. */
  long win() {
    boolean refused = false;
    boolean away = false;
    while (!closed.isDone()) {
      try {
        final double sent = Time.now();
        final Fields attempt =
            Background.resultOf(
                post("/acquire", Map.of("ttl_seconds", ttl, "starting", true), Call.TIMEOUT));
        if (away) {
          Background.warn("coordsvc answers again");
        }
        away = false;
        refused = false;
        answered = true;
        if (wins(attempt, sent)) {
          return attempt.integer("epoch");
        }
      } catch (CoordsvcException e) {
        // A later refusal may pass, as with a new token.
        if (e instanceof RefusedException && !answered) {
          throw e;
        }
        // A timeout must not hide a wrong token.
        if (!away || e instanceof RefusedException && !refused) {
          Background.warn("coordsvc does not answer the candidate; retrying: " + e.getMessage());
        }
        away = true;
        refused |= e instanceof RefusedException;
        Time.awaitAny(Time.between(0.25, 0.75), closed);
      }
    }
    return 0;
  }

  /** If the attempt has not won, it waits for the election's next change. */
  private boolean wins(Fields attempt, double sent) {
    if (attempt.is("is_leader") && attempt.integer("epoch") != lostEpoch) {
      extendFrom(sent);
      return leads() && !closed.isDone();
    }
    if (attempt.is("is_leader")) {
      release(lostEpoch); // if it led again, a late release would admit a second leader
    }
    awaitChange(attempt.text("version"));
    return false;
  }

  private void awaitChange(String version) {
    double hold = Math.min(ttl / 3, LONGEST_WAIT);
    double earliest =
        Time.now() + Math.min(hold, 0.5); // an early answer must not cause a busy loop
    String query = "&wait=" + (long) (hold * 1000) + "ms&version=" + Call.escape(version);
    CompletableFuture<Fields> change = service.waitAtTwo(Call.get(path("")).holding(hold, query));
    Time.awaitAny(Time.NEVER, change, closed);
    try {
      if (change.isDone() && Background.resultOf(change).text("version").equals(version)) {
        Time.awaitAny(earliest - Time.now(), closed);
      }
    } catch (RefusedException e) {
      if (e.status() != 404) { // with a new store, the service does not know the election
        throw e;
      }
    }
  }

  /** Renews the lease until the handler has stopped, or the term is lost. */
  void keep(long epoch, CompletableFuture<?> stopped) {
    double interval = ttl / 10; // frequent renewals leave most of the lease for an outage
    boolean failing = false;
    while (true) {
      double left = deadline - Time.now();
      Time.awaitAny(
          Math.min(failing ? Time.beforeDeadline(interval, left) : interval, left), stopped);
      if (stopped.isDone() || !leads()) {
        break;
      }
      double sent = Time.now();
      CompletableFuture<Fields> renewal = post("/renew", Map.of("epoch", epoch), Call.TIMEOUT);
      Time.awaitAny(deadline - sent, renewal, stopped);
      if (!renewal.isDone() || !leads()) { // a term that has ended never resumes
        break;
      }
      try {
        Background.resultOf(renewal);
        extendFrom(sent);
        failing = false;
      } catch (CoordsvcException e) {
        if (e instanceof RefusedException refusal && refusal.type().equals("not-holder")) {
          break;
        }
        if (!failing) {
          Background.warn("the lease of " + name + " was not renewed; retrying: " + e.getMessage());
        }
        failing = true;
      }
    }
    deadline = 0;
  }
}
