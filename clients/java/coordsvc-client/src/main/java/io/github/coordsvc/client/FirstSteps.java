package io.github.coordsvc.client;

/** Lets a new subscription start at once, and keeps thousands from doing so. */
final class FirstSteps {
  /** A worker runs so many first steps at once, and then one in each EVERY. */
  private static final int AT_ONCE = 10;

  private static final double EVERY = 60;

  private double spentUntil;

  /** Never passes the time that a subscription had before its checkpoint was replaced. */
  synchronized double delay(double period, double steppedAt) {
    double now = Time.now();
    double spent = Math.max(spentUntil - now, 0) + EVERY;
    if (spent > AT_ONCE * EVERY) {
      double latest = steppedAt == Time.LONG_AGO ? period : steppedAt + period - now;
      return Time.between(0, 1) * Math.max(latest, 0);
    }
    spentUntil = now + spent;
    return 0;
  }
}
