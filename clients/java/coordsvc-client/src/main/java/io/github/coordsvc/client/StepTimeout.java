package io.github.coordsvc.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Interrupts the thread that has created it, unless that ends it in time. */
final class StepTimeout {
  final CompletableFuture<Void> expired = new CompletableFuture<>();
  private final Thread thread = Thread.currentThread();
  private final CompletableFuture<Void> timer = new CompletableFuture<>();
  private final double seconds;
  private boolean ended;

  /** Takes 0 for no limit. */
  StepTimeout(double seconds) {
    this.seconds = seconds;
    if (seconds > 0) {
      timer
          .completeOnTimeout(null, Time.nanos(seconds), TimeUnit.NANOSECONDS)
          .thenRun(this::expire);
    }
  }

  private synchronized void expire() {
    if (!ended) {
      thread.interrupt();
      expired.complete(null);
    }
  }

  synchronized void end() throws TimeoutException {
    ended = true;
    timer.complete(null);
    if (expired.isDone()) {
      Thread.interrupted();
      throw new TimeoutException("the step has timed out after " + Time.text(seconds));
    }
  }
}
