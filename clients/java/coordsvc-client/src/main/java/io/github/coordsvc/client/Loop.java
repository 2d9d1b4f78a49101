package io.github.coordsvc.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.DoubleUnaryOperator;

/** One platform thread that owns a worker's state. It keeps the JVM alive until it is stopped. */
final class Loop {
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1, Background.threads("heartbeats", false), new ThreadPoolExecutor.DiscardPolicy());

  /** Does what is due at a time, and returns when more will be. */
  private final DoubleUnaryOperator step;

  private ScheduledFuture<?> next;

  Loop(DoubleUnaryOperator step) {
    this.step = step;
    thread.setRemoveOnCancelPolicy(true);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Runs a task on the loop's thread, and a step after the tasks that wait. Any thread may call it.
   */
  void post(Runnable task) {
    thread.execute(
        () -> {
          try {
            task.run();
          } catch (RuntimeException bug) {
            Background.warn("the worker has met an unexpected error", bug);
          }
          stepAt(0);
        });
  }

  /** Passes a request's answer, or else its failure, to the loop's thread. */
  void onAnswer(
      CompletableFuture<Fields> request, Consumer<Fields> answered, Consumer<Throwable> failed) {
    request.whenComplete(
        (answer, failure) -> {
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          post(cause == null ? () -> answered.accept(answer) : () -> failed.accept(cause));
        });
  }

  private void stepAt(double at) {
    if (next != null) {
      next.cancel(false);
    }
    next =
        thread.schedule(this::step, Time.nanos(Math.min(at - Time.now(), 1)), TimeUnit.NANOSECONDS);
  }

  private void step() {
    double at = Time.NEVER;
    try {
      at = step.applyAsDouble(Time.now());
    } catch (RuntimeException bug) {
      Background.warn("the worker has met an unexpected error", bug);
    } finally {
      stepAt(at);
    }
  }

  void stop() {
    thread.shutdown();
  }
}
