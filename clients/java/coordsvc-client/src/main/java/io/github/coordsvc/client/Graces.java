package io.github.coordsvc.client;

/**
 * Decides how long a handler may go on after an order to stop. grace is negative unless it was set.
 */
record Graces(double grace, Departure departure, Outbox outbox) {
  /** A leaving worker keeps time for its last messages before Docker's SIGKILL after 10 s. */
  private static final double STOP_LIMIT = 7;

  /** A step has this. Of a drain above USUAL_DRAIN, it has all but AFTER_LAST_STEP. */
  private static final double STEP_GRACE = 10;

  private static final double USUAL_DRAIN = 30;
  private static final double AFTER_LAST_STEP = 5;

  Deadline deadline(Share share, Fields order, double now) {
    Deadline end =
        grace >= 0 || share.steps == null
            ? Deadline.after(now, Math.max(grace, 0), "its grace of")
            : ofStep(order, now);
    if (!hasLongDrain() && grace <= STOP_LIMIT) {
      end = end.orEarlier(Deadline.after(departure.since(), STOP_LIMIT, "the stop limit of"));
    }
    return end.orEarlier(drainFrom(departure.since()));
  }

  /** Returns how long watched work may go on in a drain before it is interrupted. */
  static double ofWatchedWork(Departure departure) {
    return Math.max(departure.length - AFTER_LAST_STEP, departure.length / 2);
  }

  /** A leaving worker goes on serving until then, if no successor has room. */
  double awaitsSuccessorsUntil() {
    double half = departure.length / 2;
    return departure.since() + (hasLongDrain() ? half : Math.min(half, STOP_LIMIT));
  }

  private Deadline drainFrom(double start) {
    return Deadline.after(start, departure.length, "the drain of");
  }

  /** A leaving worker waits while receipts arrive, because a busy service needs many requests. */
  double savesUntil() {
    double patience = hasLongDrain() ? USUAL_DRAIN : STOP_LIMIT;
    double silent = Math.max(departure.since(), outbox.receiptAt) + patience;
    return Math.min(departure.since() + departure.length, silent);
  }

  private boolean hasLongDrain() {
    return departure.length > USUAL_DRAIN;
  }

  private Deadline ofStep(Fields order, double now) {
    Deadline end = Deadline.after(now, STEP_GRACE, "the default grace of");
    if (hasLongDrain() && (departure.hasBegun() || order.text("reason").equals("moved"))) {
      end = drainFrom(Math.min(departure.since(), now) - AFTER_LAST_STEP);
    }
    double patience = Math.rint(order.number("patience_seconds", 0));
    return departure.hasBegun() || now + patience <= end.at()
        ? end
        : Deadline.after(now, patience, "balancing's limit of");
  }
}
