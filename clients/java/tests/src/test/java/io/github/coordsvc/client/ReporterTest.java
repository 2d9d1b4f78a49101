package io.github.coordsvc.client;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ReporterTest {
  @RegisterExtension static final RealService SERVICE = new RealService();

  @Test
  void countsItsMessages() throws Exception {
    Coordsvc group = SERVICE.newGroup();
    String workload = "{\"subscriptions\": [], \"alert_after_seconds\": 1}";
    SERVICE.call("PUT", "/v1/workloads/" + group.group, workload);
    try (Reporter reporter = group.reporter().start()) {
      reporter.serves(List.of("invoices"));
      reporter.messageSucceeded();
      for (int n = 0; n < 10; n++) {
        reporter.messageFailed();
      }
      RealService.until(
          "the alarm has the counts",
          () -> SERVICE.call("GET", "/v1/incidents", "").contains("10 of 11 messages"));
    }
  }
}
