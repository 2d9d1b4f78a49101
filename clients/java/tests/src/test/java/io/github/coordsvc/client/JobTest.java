package io.github.coordsvc.client;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class JobTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  private static final Duration HOURLY = Duration.ofHours(1);

  private final Coordsvc group = SERVICE.newGroup();

  private void assertHealthSays(String text) throws IOException, InterruptedException {
    String health = SERVICE.call("GET", "/v1/groups/" + group.group, "");
    assertTrue(health.contains(text), health);
  }

  private static void fillDisk() throws IOException {
    throw new IOException("disk full");
  }

  @Test
  void succeedsOnlyIfItsWorkDoes() throws Exception {
    Job backup = group.job("backup", HOURLY);
    assertThrows(IOException.class, () -> backup.run(JobTest::fillDisk));
    assertHealthSays("is in trouble");
    backup.run(() -> {});
    assertHealthSays("is idle until the next run");
  }

  @Test
  void runsAndEndsAlthoughItsReportsAreRefused() {
    AtomicBoolean ran = new AtomicBoolean();
    Job misnamed = group.job("x".repeat(300), HOURLY);
    assertTimeoutPreemptively(Duration.ofMinutes(1), () -> misnamed.run(() -> ran.set(true)));
    assertTrue(ran.get());
  }

  @Test
  void refusesWrongPeriods() {
    assertThrows(IllegalArgumentException.class, () -> group.job("backup", Duration.ZERO));
  }
}
