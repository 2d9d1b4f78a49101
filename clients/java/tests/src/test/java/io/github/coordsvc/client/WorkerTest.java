package io.github.coordsvc.client;

import static io.github.coordsvc.client.RealService.until;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The stories of worker-check cover signals and outages. These cover what only Java has. */
class WorkerTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  private final Coordsvc group = SERVICE.newGroup();
  private final BlockingQueue<String> steps = new LinkedBlockingQueue<>();

  private void blocks(Share share) throws InterruptedException {
    steps.add("start " + share.token());
    try {
      new CountDownLatch(1).await();
    } finally {
      steps.add("stop " + share.token());
    }
  }

  @Test
  void nextOwnerStartsAfterTheInterruptedHandlerHasReturned() throws Exception {
    Worker first = group.worker().serve("s", this::blocks).start();
    long token = Long.parseLong(steps.take().substring("start ".length()));
    try (Worker second = group.worker().serve("s", this::blocks).start()) {
      first.close();
      assertEquals("stop " + token, steps.take());
      assertTrue(Long.parseLong(steps.take().substring("start ".length())) > token);
      assertEquals(List.of("s"), second.serving());
      assertEquals(List.of(), first.serving());
    }
  }

  @Test
  void handlersRunOnTheGivenThreadsAndKnowTheirNumber() throws Exception {
    Handler handler =
        share -> {
          steps.add(
              Thread.currentThread().getName()
                  + " "
                  + share.subscription()
                  + " "
                  + share.index().getAsLong());
          share.awaitEnd();
        };
    try (Worker worker =
        group
            .worker()
            .threads(task -> new Thread(task, "mine"))
            .serve("s-{09..10}", handler)
            .start()) {
      assertEquals(Set.of("mine s-09 9", "mine s-10 10"), Set.of(steps.take(), steps.take()));
      assertTrue(worker.isReady());
    }
  }

  @Test
  void handlerWhoseThreadDoesNotRunYetDoesNotServe() {
    Semaphore carriers = new Semaphore(0);
    ThreadFactory starved =
        task ->
            new Thread(() -> {
              carriers.acquireUninterruptibly();
              task.run();
            });
    try (Worker worker = group.worker().threads(starved).serve("s", Share::awaitEnd).start()) {
      until("it starts", () -> SERVICE.placement(group, "s").text("phase").equals("starting"));
      until("its thread waits", carriers::hasQueuedThreads);
      assertEquals(List.of(), worker.serving());
      carriers.release();
      until("it serves", () -> SERVICE.placement(group, "s").text("phase").equals("serving"));
    }
  }

  @Test
  void errorOfHandlerReachesTheOperator() {
    Handler broken =
        share -> {
          throw new NoClassDefFoundError("org/postgresql/Driver");
        };
    try (Worker worker =
        group.worker().serve("s", broken).serve("other", Share::awaitEnd).start()) {
      until(
          "the reason is shown",
          () -> SERVICE.placement(group, "s").all().toString().contains("Driver (WorkerTest.java"));
      until("the other one runs", () -> worker.serving().equals(List.of("other")));
    }
  }

  @Test
  void processorServesOnlyAfterItsStartAndIsNeverInterrupted() throws Exception {
    CountDownLatch started = new CountDownLatch(1);
    Handler processor =
        Processor.of(
            () -> started.await(), () -> steps.add("interrupted: " + Thread.interrupted()));
    try (Worker worker = group.worker().serveStaged("s", processor).start()) {
      until("it starts", () -> SERVICE.placement(group, "s").text("phase").equals("starting"));
      assertEquals(List.of(), worker.serving());
      started.countDown();
      until("it serves", () -> SERVICE.placement(group, "s").text("phase").equals("serving"));
    }
    assertEquals(List.of("interrupted: false"), List.copyOf(steps));
  }

  @Test
  void failedStartOfProcessorIsNotHiddenByItsStop() {
    Handler processor =
        Processor.of(
            () -> {
              throw new IOException("start");
            },
            () -> {
              throw new IllegalStateException("stop");
            });
    Exception failure = assertThrows(IOException.class, () -> processor.run(new Share("s", 1)));
    assertEquals("stop", failure.getSuppressed()[0].getMessage());
  }

  @Test
  void handlerMayCloseItsOwnWorker() throws Exception {
    CompletableFuture<Worker> worker = new CompletableFuture<>();
    worker.complete(
        group
            .worker()
            .drainWithin(Duration.ofSeconds(1))
            .serve("s", share -> worker.get().close())
            .start());
    worker.get().awaitDrain();
    assertEquals(List.of(), worker.get().serving());
  }

  @Test
  void refusalOfTheFirstHeartbeatIsThrown() {
    Worker.Builder worker = group.worker().serve("s-{5..1}", Share::awaitEnd);
    assertEquals(422, assertThrows(RefusedException.class, worker::start).status());
  }

  @Test
  void membersStartRestartAndStopTheirHandlers() throws Exception {
    Handler tenant =
        share -> {
          steps.add(share.subscription() + " " + share.config().orElse("none"));
          share.awaitEnd();
        };
    Members members = group.members();
    try (Worker worker = group.worker().serve("t-{..}", tenant).start()) {
      assertEquals(new Members.Changes(1, 0, 0), members.add("t-é", "{\"id\": 9007199254740993}"));
      assertEquals("t-é {\"id\":9007199254740993}", steps.take());
      assertEquals(
          new Members.Changes(0, 1, 0), members.sync("t-{..}", Map.of("t-é", "{\"a\":\"b\"}")));
      assertEquals("t-é {\"a\":\"b\"}", steps.take());
      assertThrows(IllegalStateException.class, () -> members.sync("t-{..}", Map.of()));
      Map<String, String> rows = Map.of("u-long", "\"" + "x".repeat(2000) + "\"", "u-valid", "1");
      RefusedException refused =
          assertThrows(RefusedException.class, () -> members.sync("u-{..}", rows));
      assertTrue(refused.getMessage().contains("all rows but u-long: "), refused.getMessage());
      Map<String, String> oneOutside = Map.of("U", "1", "u-valid", "1", "u-new", "1");
      assertThrows(IllegalArgumentException.class, () -> members.sync("u-{..}", oneOutside));
      assertEquals(new Members.Changes(0, 0, 2), members.remove("u-long", "u-valid", "u-new"));
      assertEquals(new Members.Changes(0, 0, 1), members.remove("t-é"));
      until("it stops", () -> worker.serving().isEmpty());
    }
  }

  @Test
  void ownersFollowHandover() throws Exception {
    Duration patience = Duration.ofSeconds(90);
    Worker first = group.worker().label("address", "one:80").serve("s", Share::awaitEnd).start();
    try (Owners owners = group.watchOwners()) {
      assertEquals("one:80", owners.of("s", patience));
      try (Worker second =
          group.worker().label("address", "two:80").serve("s", Share::awaitEnd).start()) {
        first.close();
        assertEquals("two:80", owners.otherThan("one:80", "s", patience));
        assertEquals(List.of("s"), second.serving());
      }
      assertThrows(TimeoutException.class, () -> owners.of("unknown", Duration.ZERO));
    }
  }

  @Test
  void nextLeaderHasLargerEpochAndItsFailureIsThrown() throws Exception {
    Elector first = group.election("chief").start(this::blocks);
    long epoch = Long.parseLong(steps.take().substring("start ".length()));
    Elector second =
        group
            .election("chief")
            .start(term -> {
              throw new IOException("epoch is larger: " + (term.token() > epoch));
            });
    assertTrue(first.isLeader());
    first.close();
    assertEquals(
        "epoch is larger: true",
        assertThrows(ExecutionException.class, second::await).getCause().getMessage());
    assertFalse(second.isLeader());
  }

  @Test
  void electorStandsAgainWhateverItsInterruptedHandlerThrows() throws Exception {
    Handler driver =
        term -> {
          steps.add(String.valueOf(term.token()));
          term.awaitEnd();
          throw new IOException("the connection is closed");
        };
    try (Elector elector = group.election("chief").ttl(Duration.ofSeconds(5)).start(driver)) {
      long epoch = Long.parseLong(steps.take());
      String term = Json.write(Map.of("identity", elector.identity(), "epoch", epoch));
      SERVICE.call("POST", "/v1/elections/chief/release?group=" + group.group, term);
      assertTrue(Long.parseLong(steps.take()) > epoch);
    }
  }

  @Test
  void handlerThatSeesTheEndFirstCountsAsStopped() {
    AtomicBoolean valid = new AtomicBoolean(true);
    Handler reads =
        share -> {
          valid.set(false);
          throw new IOException(new SocketException("Closed by interrupt"));
        };
    Share.Outcome outcome = new Share("s", 1).run(reads, Thread::new, valid::get).join();
    assertTrue(outcome.wasStopped());
    assertFalse(outcome.failedWhileStopping());
  }

  /** Returns the group, with one request that fails unexpectedly each time that the flag is set. */
  private Coordsvc failingAfter(AtomicBoolean flag) {
    Supplier<String> token =
        () -> {
          if (Thread.currentThread().getName().equals("coordsvc-request")
              && flag.getAndSet(false)) {
            throw new IllegalStateException("unexpected");
          }
          return "";
        };
    return new Coordsvc(group.group, group.servers, null, token, null);
  }

  @Test
  void electorEndsAfterItsHandlerEvenOnUnexpectedFailure() {
    AtomicBoolean leads = new AtomicBoolean();
    Handler slowToStop =
        term -> {
          leads.set(true);
          term.awaitEnd();
          Thread.sleep(500);
          steps.add("stop");
        };
    Elector elector = failingAfter(leads).election("chief").start(slowToStop);
    assertEquals(
        "unexpected",
        assertThrows(ExecutionException.class, elector::await).getCause().getMessage());
    assertEquals("stop", steps.poll());
  }

  @Test
  void ownersOutlastUnexpectedFailure() throws Exception {
    try (Worker worker =
            group.worker().label("address", "one:80").serve("s", Share::awaitEnd).start();
        Owners owners = failingAfter(new AtomicBoolean(true)).watchOwners()) {
      assertEquals("one:80", owners.of("s", Duration.ofSeconds(90)));
      assertEquals(List.of("s"), worker.serving());
    }
  }
}
