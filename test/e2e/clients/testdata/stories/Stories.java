import io.github.coordsvc.client.Coordsvc;
import io.github.coordsvc.client.Reporter;
import io.github.coordsvc.client.Share;
import io.github.coordsvc.client.Step;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The Java package's worker for coordsvc worker-check. Its argument is one of the kinds in main. */
class Stories {
  public static void main(String[] args) throws InterruptedException {
    Coordsvc group = Coordsvc.group("default");
    switch (args[0]) {
      case "placed" -> group.worker().serve("s-{0..1}", Stories::work).serve("t-{..}", Stories::work).start();
      case "two groups" -> List.of(group, Coordsvc.group("other"))
          .forEach(each -> each.worker().serve("s", Stories::work).start());
      case "preparing" -> group.worker().serveStaged("s", Stories::preparing).start();
      case "staged" -> group.worker().serveStaged("s", Stories::staged)
          .onReady(ready -> System.out.println("ready " + ready)).start();
      case "daily" -> group.worker()
          .serve("s", Step.of(Stories::daily).every(Duration.ofDays(1)).timeout(Duration.ofSeconds(3))).start();
      case "lasting" -> group.worker().serve("s-{0..1}", Step.of(Stories::lasting).every(Duration.ofDays(1)))
          .drainWithin(Duration.ofMinutes(2)).start();
      case "copying" -> group.worker()
          .serve("v-{..}", Step.of(share -> share.checkpoint(Object.class).stream().toList()).every(Duration.ofDays(1))).start();
      case "spinning" -> group.worker().serve("s", Step.of(share -> null)).start();
      case "erring" -> group.worker().serve("s", Step.of(Stories::erring).every(Duration.ofMillis(200))).start();
      case "stepping" -> group.worker().serve("s", Step.of(Stories::count).every(Duration.ofSeconds(3))).start();
      case "limited steps" -> group.worker().serve("s-{0..5}", Step.of(Stories::turn).atOnce(2)).start();
      case "limited loads" -> group.worker().serveStaged("s-{0..5}", Stories::load).atOnce(2).start();
      case "elected" -> group.election("chief").start(Stories::work);
      case "exits" -> group.withServers("http://127.0.0.1:1").worker().serve("s", Stories::work).start().close();
      default -> report(group);
    }
  }

  static void work(Share share) throws InterruptedException {
    System.out.println("coordsvc-check: start " + share.subscription());
    share.awaitEnd();
    Thread.sleep((long) (1000 * Double.parseDouble(System.getenv("COORDSVC_WORKER_STOP_SECONDS"))));
    System.out.println("coordsvc-check: stop " + share.subscription());
  }

  static void preparing(Share share) throws InterruptedException {
    share.own();
    share.ready();
    work(share);
  }

  /** Obeys the file that ORDERS names. */
  static void staged(Share share) throws Exception {
    try {
      System.out.println("early token " + share.token());
    } catch (IllegalStateException notOwned) {
      System.out.println("token " + share.own());
    }
    share.load(2.5);
    share.load(Double.NaN);
    for (String order = ""; !order.equals("fail"); order = Files.readString(Path.of(System.getenv("ORDERS")))) {
      if (order.equals("ready")) {
        share.ready();
      }
      if (order.equals("report")) {
        share.progress(0);
      }
      Thread.sleep(100);
    }
  }

  /** With COORDSVC_WORKER_STOP_SECONDS, a step lasts until it is asked to stop. */
  static long count(Share share) throws InterruptedException {
    long last = share.checkpoint(Long.class).orElse(0L);
    System.out.println("coordsvc-check: from " + share.subscription() + " " + last);
    System.out.println("coordsvc-check: start " + share.subscription());
    long slowly = Long.parseLong(System.getenv("COORDSVC_WORKER_STOP_SECONDS"));
    if (slowly > 0) {
      share.sleep(Duration.ofMinutes(10));
      System.out.println("coordsvc-check: asked " + share.subscription() + " " + share.stopping().get().reason());
      Thread.sleep(1000 * slowly);
    }
    System.out.println("coordsvc-check: stop " + share.subscription());
    return last + 1;
  }

  /** Fails while the file that NEEDS names is missing. */
  static Object erring(Share share) throws Exception {
    System.out.println("try " + share.token());
    Files.size(Path.of(System.getenv("NEEDS")));
    System.out.println("done " + share.token());
    return null;
  }

  /** As daily.sh. */
  static Object daily(Share share) throws InterruptedException {
    long last = share.checkpoint(Long.class).orElse(0L);
    System.out.println("from " + last);
    if (last == 10 || last == 11) {
      share.nextIn(Duration.ofHours(last - 10));
    }
    if (last == 20 && !share.sleep(Duration.ofMinutes(10))) {
      Thread.sleep(600_000);
    }
    return last + 1;
  }

  /** Lasts until it is asked to stop. In a pause, it lasts until it is cut. */
  static Object lasting(Share share) throws InterruptedException {
    System.out.println("began " + share.subscription());
    share.sleep(Duration.ofMinutes(10));
    var stop = share.stopping().orElseThrow();
    System.out.println(stop.reason() + " with " + Duration.between(Instant.now(), stop.deadline()).toSeconds());
    Thread.sleep(stop.reason().equals("paused") ? 600_000 : 0);
    share.nextIn(Duration.ZERO);
    return null;
  }

  static Object turn(Share share) throws InterruptedException {
    System.out.println("enter");
    Thread.sleep(300);
    System.out.println("leave");
    return null;
  }

  static void load(Share share) throws InterruptedException {
    turn(share);
    share.own();
    share.ready();
    share.awaitEnd();
  }

  static void report(Coordsvc group) throws InterruptedException {
    CompletableFuture<Reporter> started = new CompletableFuture<>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> started.thenAccept(Reporter::close).join()));
    started.complete(group.reporter().serves(List.of("s")).onLost(name -> started.join().serves(List.of())).start());
    while (!started.join().isDraining()) {
      Thread.sleep(20);
    }
    started.join().close();
  }
}
