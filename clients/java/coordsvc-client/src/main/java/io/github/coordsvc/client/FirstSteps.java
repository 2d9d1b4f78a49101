package io.github.coordsvc.client;

/** Lets a new subscription start at once, and keeps thousands from doing so. */
final class FirstSteps {
  /** A worker runs so many first steps at once, and then one in each EVERY. */
  private static final int AT_ONCE = 10;

  private static final double EVERY = 60;

  private double spentUntil;

  synchronized double delay(double period) {
    double now = Time.now();
    double spent = Math.max(spentUntil - now, 0) + EVERY;
    if (spent > AT_ONCE * EVERY) {
      return Time.between(0, period);
    }
    spentUntil = now + spent;
    return 0;
  }
}
