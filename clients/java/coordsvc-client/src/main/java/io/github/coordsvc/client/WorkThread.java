package io.github.coordsvc.client;

import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** The caller's thread, while it does watched work or a job. */
final class WorkThread {
  /** Is done when the work has returned or thrown. */
  final CompletableFuture<Void> ended = new CompletableFuture<>();

  private final Thread thread = Thread.currentThread();
  private boolean interrupted;

  /** Does nothing once the work has ended, because the thread then belongs to the caller again. */
  synchronized void interrupt() {
    if (!ended.isDone()) {
      interrupted = true;
      thread.interrupt();
    }
  }

  /** Only the work's thread calls it. Returns whether {@link #interrupt} has reached the work. */
  synchronized boolean end() {
    ended.complete(null);
    if (interrupted) {
      Thread.interrupted();
    }
    return interrupted;
  }

  /** Returns whether the work waits in {@code System.exit}, from which it never returns. */
  boolean isExiting() {
    return hasExit(thread.getStackTrace());
  }

  /** Returns whether the program itself has begun the JVM's end, and not a signal. */
  static boolean isAnyExiting() {
    return Thread.getAllStackTraces().values().stream().anyMatch(WorkThread::hasExit);
  }

  private static boolean hasExit(StackTraceElement[] frames) {
    return Arrays.stream(frames)
        .anyMatch(
            f -> f.getClassName().equals("java.lang.Runtime") && f.getMethodName().equals("exit"));
  }

  static boolean isInterruption(Throwable failure) {
    return failure instanceof InterruptedException
        || failure instanceof InterruptedIOException
        || failure instanceof ClosedByInterruptException
        || failure.getCause() != null && isInterruption(failure.getCause());
  }
}
