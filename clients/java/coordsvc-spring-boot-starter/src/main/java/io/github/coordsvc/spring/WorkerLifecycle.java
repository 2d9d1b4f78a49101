package io.github.coordsvc.spring;

import io.github.coordsvc.client.Worker;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.commons.logging.LogFactory;
import org.springframework.context.SmartLifecycle;

/** Starts the worker after all other beans and runners, and drains it before the beans stop. */
public final class WorkerLifecycle implements SmartLifecycle {
  private final Supplier<Optional<Worker.Builder>> settings;
  private final Runnable afterOperatorsDrain;

  /** It is empty while this is stopped, and in an application without subscriptions. */
  private volatile Optional<Worker> worker = Optional.empty();

  private volatile boolean running;

  /**
   * While its context is first refreshed, an application ignores SIGTERM, and may fail without
   * stopping its beans. So the worker waits for the end of that.
   */
  private volatile boolean mayStart;

  private boolean closed;

  WorkerLifecycle(Supplier<Optional<Worker.Builder>> settings, Runnable afterOperatorsDrain) {
    this.settings = settings;
    this.afterOperatorsDrain = afterOperatorsDrain;
  }

  /** Returns the worker while it runs. */
  public Optional<Worker> worker() {
    return worker;
  }

  /** Is like {@link Worker#isReady}. An application without subscriptions is ready. */
  public boolean isReady() {
    return running && worker.map(Worker::isReady).orElse(true);
  }

  Map<String, Object> details() {
    return worker
        .map(w -> Map.<String, Object>of("instanceId", w.instanceId(), "serving", w.serving()))
        .orElse(Map.of());
  }

  synchronized void applicationStarted() {
    if (!mayStart && !closed) {
      mayStart = true;
      start();
    }
  }

  void startWithin(Duration patience) {
    CompletableFuture.delayedExecutor(patience.toMillis(), TimeUnit.MILLISECONDS)
        .execute(this::startBesideRunners);
  }

  private synchronized void startBesideRunners() {
    if (!mayStart && !closed) {
      LogFactory.getLog(WorkerLifecycle.class)
          .warn(
              "a runner has not returned within coordsvc.wait-for-runners; the worker starts now");
      applicationStarted();
    }
  }

  synchronized void applicationClosed() {
    closed = true;
    stop();
  }

  @Override
  public boolean isAutoStartup() {
    return mayStart;
  }

  @Override
  public synchronized void start() {
    if (running) {
      return;
    }
    worker = settings.get().map(Worker.Builder::start);
    running = true;
    worker.ifPresent(started -> new Thread(() -> watch(started), "coordsvc-watch").start());
  }

  private void watch(Worker started) {
    try {
      started.awaitDrain();
    } catch (InterruptedException e) {
      return;
    }
    if (worker.orElse(null) == started) {
      afterOperatorsDrain.run();
    }
  }

  /** Blocks for at most the drain. So the other beans stop only after the handlers. */
  @Override
  public void stop() {
    Optional<Worker> leaving = worker;
    running = false;
    worker = Optional.empty();
    leaving.ifPresent(Worker::close);
  }

  @Override
  public boolean isRunning() {
    return running;
  }
}
