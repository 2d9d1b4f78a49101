package io.github.coordsvc.client;

import static io.github.coordsvc.client.RealService.until;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.axonframework.config.Configuration;
import org.axonframework.config.DefaultConfigurer;
import org.axonframework.eventhandling.EventHandler;
import org.axonframework.eventhandling.GenericEventMessage;
import org.axonframework.eventhandling.tokenstore.inmemory.InMemoryTokenStore;
import org.axonframework.eventsourcing.eventstore.inmemory.InMemoryEventStorageEngine;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

class ReadmeTest {
  @RegisterExtension static final RealService SERVICE = new RealService("--stuck-after=6s");
  @TempDir static Path classes;

  @BeforeAll
  static void compileEveryExample() throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of("-Xlint:all,-path", "-Werror", "-proc:none", "-d", classes.toString()));
    Matcher example =
        Pattern.compile("(?s)```java\n(.*?\nclass (\\w+).*?)```")
            .matcher(
                Files.readString(Path.of("../README.md"))
                    + Files.readString(Path.of("../../../docs/integrate/frameworks.md")));
    while (example.find()) {
      arguments.add(
          Files.writeString(classes.resolve(example.group(2) + ".java"), example.group(1))
              .toString());
    }
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, arguments.toArray(String[]::new)));
  }

  record Invoices(Semaphore database) {
    @EventHandler
    void on(String event) {
      database.acquireUninterruptibly();
    }
  }

  @Test
  void axonsSegmentsAreServedOnlyWhileTheyRunAndStallWhileTheyHang() throws Exception {
    Semaphore database = new Semaphore(0);
    Configuration axon =
        DefaultConfigurer.defaultConfiguration()
            .configureEmbeddedEventStore(c -> new InMemoryEventStorageEngine())
            .eventProcessing(p ->
                p.registerTokenStore(c -> new InMemoryTokenStore())
                    .usingPooledStreamingEventProcessors()
                    .byDefaultAssignTo("invoices")
                    .registerEventHandler(c -> new Invoices(database)))
            .start();
    Coordsvc group = SERVICE.newGroup();
    SERVICE.call(
        "PUT",
        "/v1/workloads/" + group.group,
        "{\"place\":false,\"subscriptions\":[\"invoices-{0..15}\"]}");
    ExecutorService thread = Executors.newSingleThreadExecutor();
    try (URLClassLoader examples =
        new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader())) {
      Method watch =
          examples
              .loadClass("AxonWatch")
              .getDeclaredMethod("watch", Coordsvc.class, Configuration.class);
      watch.setAccessible(true);
      thread.submit(() -> watch.invoke(null, group, axon));
      until(
          "it is served",
          () -> SERVICE.placement(group, "invoices-15").text("condition").equals("served"));
      String list = "/v1/workloads/" + group.group + "/subscriptions";
      axon.eventBus().publish(GenericEventMessage.asEventMessage("after an idle time"));
      until("it stalls", () -> SERVICE.call("GET", list, "").contains("\"stalled\":true"));
      database.release();
      until("none stalls", () -> !SERVICE.call("GET", list, "").contains("\"stalled\":true"));
      axon.shutdown();
      until(
          "it is not served",
          () -> !SERVICE.placement(group, "invoices-15").text("condition").equals("served"));
    } finally {
      thread.shutdownNow();
    }
  }
}
