package io.github.coordsvc.client;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.DoubleUnaryOperator;

/**
 * One platform thread that owns a worker's state. It keeps the JVM alive until it is stopped. It is
 * no executor, because that would need memory to schedule the next step while the heap is full.
 */
final class Loop {
  /** The most seconds between two steps. */
  private static final double PAUSE = 1;

  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  /** Does what is due at a time, and returns when more will be. */
  private final DoubleUnaryOperator step;

  private double stepAt;
  private volatile boolean stopped;

  Loop(DoubleUnaryOperator step) {
    this.step = step;
  }

  void start() {
    Background.threads("heartbeats", false).newThread(this::run).start();
  }

  /**
   * Runs a task on the loop's thread, and a step after the tasks that wait. Any thread may call it.
   */
  void post(Runnable task) {
    if (!stopped) {
      tasks.add(task);
    }
  }

  /** Passes a request's answer, or else its failure, to the loop's thread. */
  void onAnswer(
      CompletableFuture<Fields> request, Consumer<Fields> answered, Consumer<Throwable> failed) {
    request.whenComplete((answer, failure) -> {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      post(cause == null ? () -> answered.accept(answer) : () -> failed.accept(cause));
    });
  }

  private void run() {
    while (!stopped) {
      try {
        turn();
      } catch (Throwable expected) {
        // The heap is still full. Any call here could need memory, and so end the thread.
      }
    }
  }

  private void turn() throws InterruptedException {
    try {
      runTasks(Math.min(stepAt - Time.now(), PAUSE));
      if (!stopped) {
        stepAt = step.applyAsDouble(Time.now());
      }
    } catch (RuntimeException | Error unexpected) {
      stepAt = 0;
      Thread.sleep((long) (PAUSE * 1000));
      Background.warn("the worker has met an unexpected error", unexpected);
    }
  }

  /** Waits for the first task, and runs all that there are. */
  private void runTasks(double wait) throws InterruptedException {
    Runnable task = tasks.poll(Time.nanos(wait), TimeUnit.NANOSECONDS);
    for (; task != null && !stopped; task = tasks.poll()) {
      task.run();
    }
  }

  /** Only the loop's thread calls it. */
  void stop() {
    stopped = true;
  }
}
