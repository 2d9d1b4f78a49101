package io.github.coordsvc.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Times are seconds on the monotonic clock. */
final class Time {
  static final double NEVER = Double.POSITIVE_INFINITY;
  static final double LONG_AGO = Double.NEGATIVE_INFINITY;

  private static final long ORIGIN = System.nanoTime();

  private Time() {}

  static double now() {
    return (System.nanoTime() - ORIGIN) / 1e9;
  }

  static double seconds(Duration duration) {
    return duration.getSeconds() + duration.getNano() / 1e9;
  }

  static String text(double seconds) {
    return BigDecimal.valueOf(seconds).stripTrailingZeros().toPlainString() + " s";
  }

  static long nanos(double seconds) {
    return (long) (Math.max(seconds, 0) * 1e9);
  }

  static double between(double least, double most) {
    return ThreadLocalRandom.current().nextDouble(least, most);
  }

  /**
   * Shortens a wait to at most a third of the time that is left until a deadline, unless that has
   * passed. So an outage that ends shortly before the deadline is still followed by an attempt.
   */
  static double beforeDeadline(double wait, double left) {
    return left <= 0 ? wait : Math.min(wait, Math.max(left / between(3, 4), 0.1));
  }

  /**
   * Waits until one of the futures is done, or the time has passed. It keeps an interrupt for
   * later.
   */
  static void awaitAny(double seconds, CompletableFuture<?>... futures) {
    // With a timer among them, anyOf leaves nothing behind in the futures that are not done.
    CompletableFuture<Void> timer = new CompletableFuture<>();
    CompletableFuture<?>[] all = Arrays.copyOf(futures, futures.length + 1);
    all[futures.length] = timer.completeOnTimeout(null, nanos(seconds), TimeUnit.NANOSECONDS);
    CompletableFuture.anyOf(all).exceptionally(failure -> null).join();
    timer.complete(null);
  }
}
