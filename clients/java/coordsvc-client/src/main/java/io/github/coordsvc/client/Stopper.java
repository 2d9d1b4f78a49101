package io.github.coordsvc.client;

import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Keeps why one handler must stop, and when its grace ends. */
final class Stopper {
  /** Is done when the handler was asked to stop. */
  final CompletableFuture<Void> asked = new CompletableFuture<>();

  private Stop stop;
  private Deadline interruptAt = new Deadline(Time.NEVER, "");
  private boolean betweenSteps;

  synchronized Optional<Stop> stop() {
    return Optional.ofNullable(stop);
  }

  synchronized Deadline interruptAt() {
    return interruptAt;
  }

  synchronized boolean isInStep() {
    return !betweenSteps;
  }

  /** Returns false if the step must not begin. */
  synchronized boolean enterStep() {
    betweenSteps = stop != null;
    return stop == null;
  }

  synchronized void leaveStep() {
    betweenSteps = true;
  }

  /**
   * Notes an order to stop, and returns whether that has brought the deadline forward. The caller
   * completes asked.
   */
  synchronized boolean note(String reason, String intent, double now, Deadline latest) {
    Deadline deadline = betweenSteps ? new Deadline(now, "") : latest;
    if (deadline.at() >= interruptAt.at()) {
      return false;
    }
    String kept = stop == null || reason.equals(Stop.LOST) ? reason : stop.reason();
    Instant end = Instant.now().plusNanos(Time.nanos(deadline.at() - now));
    stop = new Stop(kept, end, Optional.ofNullable(kept.equals("drained") ? intent : null));
    interruptAt = deadline;
    return true;
  }

  /** Notes an end that no order has preceded. */
  synchronized void noteLoss() {
    if (stop == null) {
      note(Stop.LOST, null, Time.now(), new Deadline(Time.now(), ""));
    }
  }
}
