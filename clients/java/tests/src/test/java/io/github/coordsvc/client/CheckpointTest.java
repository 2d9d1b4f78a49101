package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CheckpointTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  @Test
  void valueComesBackAsItWasSaved() {
    Share share = new Share("s", 1);
    assertEquals(Optional.empty(), share.checkpoint(Long.class));
    share.save(Long.MAX_VALUE);
    assertEquals(Optional.of(Long.MAX_VALUE), share.checkpoint(Long.class));
    assertThrows(IllegalStateException.class, () -> share.checkpoint(String.class));
    assertThrows(IllegalStateException.class, () -> share.checkpoint(Double.class));
    Map<String, Object> page = Map.of("after", List.of("\"é\"", true));
    share.save(page);
    assertEquals(Optional.of(page), share.checkpoint(Map.class));
  }

  @Test
  void saveRefusesWhatTheNextStepWouldMisread() {
    Share share = new Share("s", 1);
    Map.of(
            "checkpoint.offsets has the key 0", Map.of("offsets", Map.of(0, 10)),
            "checkpoint.seen[0] is a collection", Map.of("seen", List.of(Set.of("a"))),
            "checkpoint.at is a java.util.Date", Map.of("at", new Date(0)))
        .forEach((start, value) -> {
          String message =
              assertThrows(IllegalArgumentException.class, () -> share.save(value)).getMessage();
          assertEquals(start, message.substring(0, start.length()));
        });
  }

  @Test
  void stepMayChangeItsCheckpointInPlace() throws Exception {
    Share share = new Share("s", 1);
    share.save(List.of("done", "next"));
    Step.of(
            own -> {
              own.checkpoint(List.class).orElseThrow().remove("done");
              return own.checkpoint(List.class).orElseThrow();
            })
        .once(share);
    assertEquals(Optional.of(List.of("next")), share.checkpoint(List.class));
  }

  @Test
  void valueThatCannotBeStoredNamesTheCause() {
    Map.of(
            "1026 bytes of JSON; it may have 1024",
            "é".repeat(512),
            "java.time.Instant",
            Instant.EPOCH,
            "finite",
            Double.NaN)
        .forEach((cause, value) -> {
          Exception refused =
              assertThrows(IllegalArgumentException.class, () -> new Share("s", 1).save(value));
          assertTrue(refused.getMessage().contains(cause), refused.getMessage());
        });
  }

  @Test
  void flushReturnsOnceTheValueIsStoredAndThrowsAfterAnOperatorHasReplacedIt() throws Exception {
    Coordsvc group = SERVICE.newGroup();
    String path = "/v1/workloads/" + group.group + "/checkpoints/s";
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    Handler work =
        share -> {
          if (share.checkpoint(Long.class).isEmpty()) {
            share.save(7);
            share.flush();
            seen.add(SERVICE.call("GET", path, ""));
            SERVICE.call("PUT", path, "{\"value\":1}");
            share.save(8);
            seen.add(assertThrows(LostException.class, share::flush).getMessage());
          }
          share.awaitEnd();
        };
    Worker.Builder settings =
        group.worker().grace(Duration.ofMinutes(1)).drainWithin(Duration.ofSeconds(1));
    Worker worker = settings.serve("s", work).start();
    assertTrue(seen.take().contains("\"value\":7"));
    assertTrue(seen.take().contains("an operator"));
    worker.close();
  }
}
