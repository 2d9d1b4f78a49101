package io.github.coordsvc.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The package's own threads, and its log. */
final class Background {
  /** Runs requests, which block. The threads that an outage has needed end soon after it. */
  static final ExecutorService REQUESTS =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          2,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          threads("request", true));

  private static final System.Logger LOG = System.getLogger(Background.class.getPackageName());

  /**
   * Is true once our shutdown hook runs. The hook of a logging library may have closed the log by
   * then.
   */
  private static volatile boolean exiting;

  private Background() {}

  static ThreadFactory threads(String name, boolean daemon) {
    return task -> {
      Thread thread = new Thread(task, "coordsvc-" + name);
      thread.setDaemon(daemon);
      return thread;
    };
  }

  static void warn(String message) {
    warn(message, null);
  }

  static void warn(String message, Throwable cause) {
    if (!exiting) {
      LOG.log(System.Logger.Level.WARNING, message, cause);
      return;
    }
    System.err.println("coordsvc: " + message);
    if (cause != null) {
      cause.printStackTrace();
    }
  }

  /**
   * Returns an executor for the user's callbacks. It keeps their order, and delays no heartbeat.
   */
  static Executor callbacks() {
    return new ThreadPoolExecutor(
        0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads("callback", true));
  }

  /** Makes the end of the JVM, as after SIGTERM, call close, unless ended is done before. */
  static void closeAtExit(Runnable close, CompletableFuture<?> ended) {
    Thread hook =
        new Thread(
            () -> {
              exiting = true;
              close.run();
            },
            "coordsvc-exit");
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException expected) {
      return; // the JVM is ending already, as when another hook runs a job
    }
    // While the JVM ends, this fails, which only the returned future shows.
    ended.whenComplete((result, failure) -> Runtime.getRuntime().removeShutdownHook(hook));
  }

  /** Returns a future's result, or throws the unchecked exception that it failed with. */
  static <T> T resultOf(CompletableFuture<T> future) {
    try {
      return future.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
