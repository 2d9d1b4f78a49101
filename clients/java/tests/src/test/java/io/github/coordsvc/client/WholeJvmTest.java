package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** These need a JVM of their own. */
class WholeJvmTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  /** Its drain is longer than the test may take. */
  static class Exits {
    public static void main(String[] args) {
      Coordsvc group = Coordsvc.group(args[0]);
      if (args[0].equals("leader")) {
        group.election("chief").start(term -> System.exit(3));
      } else {
        group.worker().drainWithin(Duration.ofHours(1)).serve("s", share -> System.exit(3)).start();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"worker", "leader"})
  void handlerMayExit(String kind) throws Exception {
    assertEquals(3, SERVICE.java(Exits.class, kind).waitFor());
    if (kind.equals("leader")) {
      assertEquals(
          "released",
          Fields.read(SERVICE.call("GET", "/v1/elections/chief?group=leader", "")).text("state"));
    }
  }

  static class FillsTheHeap {
    private static final AtomicInteger STEPS = new AtomicInteger();
    private static volatile Object[] kept;
    private static volatile byte[] message;

    public static void main(String[] args) {
      Loop loop =
          new Loop(now -> {
            STEPS.incrementAndGet();
            message = new byte[1024];
            return Time.NEVER;
          });
      loop.start();
      while (STEPS.get() < 1) {
        Thread.onSpinWait();
      }
      for (int size = 1 << 20; STEPS.get() < 4; ) {
        try {
          kept = new Object[] {kept, new byte[size]};
        } catch (OutOfMemoryError full) {
          size /= 2;
        }
      }
      kept = null;
      loop.post(loop::stop);
    }
  }

  @Test
  void heartbeatsOutlastTheFullHeap() throws Exception {
    Process worker = SERVICE.java(FillsTheHeap.class);
    assertTrue(worker.waitFor(90, TimeUnit.SECONDS));
    assertEquals(0, worker.exitValue());
  }

  static class LosesItsSelectorThread {
    public static void main(String[] args) throws InterruptedException {
      Service service = new Service(Coordsvc.group("selector"));
      Call peers = Call.get("/v1/peers").within(30);
      service.call(peers);
      Thread selector =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> thread.getName().endsWith("SelectorManager"))
              .findFirst()
              .orElseThrow();
      selector.interrupt();
      selector.join();
      for (int i = 0; i < 2; i++) {
        service.submit(peers.within(1)).exceptionally(failure -> null).join();
      }
      service.call(peers);
    }
  }

  @Test
  void replacesBrokenHttpClient() throws Exception {
    assertEquals(0, SERVICE.java(LosesItsSelectorThread.class).waitFor());
  }

  static class FillsThePoolAndFailsToStop {
    public static void main(String[] args) {
      System.setProperty("java.util.concurrent.ForkJoinPool.common.parallelism", "2");
      for (int i = 0; i < 2; i++) {
        ForkJoinPool.commonPool().execute(() -> new Semaphore(0).acquireUninterruptibly());
      }
      Processor.Step fails =
          () -> {
            throw new IOException("checkpoint not saved");
          };
      Coordsvc.worker("pool")
          .drainWithin(Duration.ofSeconds(1))
          .serve("s", Processor.of(() -> {}, fails))
          .start();
    }
  }

  @Test
  void needsNoCommonPoolAndWarnsAfterSigterm() throws Exception {
    Process worker = SERVICE.java(FillsThePoolAndFailsToStop.class);
    RealService.until(
        "it serves",
        () -> SERVICE.placement(Coordsvc.group("pool"), "s").text("phase").equals("serving"));
    worker.toHandle().destroy();
    assertTrue(
        new String(worker.getErrorStream().readAllBytes(), StandardCharsets.UTF_8)
            .contains("checkpoint not saved"));
  }
}
