package io.github.coordsvc.client;

import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Keeps why one handler must stop, and when its grace ends. */
final class Stopper {
  /** Is done when the handler was asked to stop. */
  final CompletableFuture<Void> asked = new CompletableFuture<>();

  private Stop stop;
  private double interruptAt = Time.NEVER;

  /** Is negative unless the worker or a step has set it. */
  private double grace = -1;

  private boolean betweenSteps;

  synchronized Optional<Stop> stop() {
    return Optional.ofNullable(stop);
  }

  synchronized void setGrace(double seconds) {
    grace = seconds;
  }

  synchronized void beginSteps(double defaultGrace) {
    grace = grace < 0 ? defaultGrace : grace;
    betweenSteps = true;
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
   * Notes an order to stop, whose grace ends at latest then. A later order can only shorten it.
   * Returns when to interrupt the handler. The caller completes asked.
   */
  synchronized double note(String reason, String intent, double now, double latest) {
    double deadline = Math.min(latest, now + (betweenSteps ? 0 : Math.max(grace, 0)));
    if (deadline < interruptAt) {
      String kept = stop == null || reason.equals(Stop.LOST) ? reason : stop.reason();
      Instant end = Instant.now().plusNanos(Time.nanos(deadline - now));
      stop = new Stop(kept, end, Optional.ofNullable(kept.equals("drained") ? intent : null));
      interruptAt = deadline;
    }
    return interruptAt;
  }

  /** Notes an end that no order has preceded. */
  synchronized void noteLoss() {
    if (stop == null) {
      note(Stop.LOST, null, Time.now(), Time.now());
    }
  }
}
