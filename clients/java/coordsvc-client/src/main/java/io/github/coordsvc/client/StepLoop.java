package io.github.coordsvc.client;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** The steps of one share: when each runs, and what its result changes. */
final class StepLoop {
  private static final int RETRIES_IN_PLACE = 2;
  private static final double LONGEST_RETRY_WAIT = 30;

  /** How often a step without a period sends successes that have changed nothing. */
  private static final double QUIET_SUCCESSES = 60;

  /** So many steps in a row, each without progress and shorter than SPIN_TIME, get a warning. */
  private static final int SPINS_TO_WARN = 100;

  private static final double SPIN_TIME = 0.05;

  private final Step step;
  private final Share share;
  private final Slots slots;
  private final Checkpoint checkpoint;
  private final StepRecord results;

  /** A step waits until wakeAt, is then queued for a slot, and is then stepping. */
  private volatile double wakeAt;

  private volatile boolean queued;
  private long seenMoves;
  private int spins;

  /** When a success was last put into the outbox. */
  private double toldAt = Time.LONG_AGO;

  /** The setting by which a stop has interrupted the running step, or null. */
  private volatile String cancelledBy;

  StepLoop(Step step, Share share, Slots slots) {
    this.step = step;
    this.share = share;
    this.slots = slots;
    checkpoint = share.ownCheckpoint();
    results = checkpoint.step;
  }

  void run() throws Exception {
    takeOver();
    share.ready();
    while (awaitTurn()) {
      try {
        inSlot();
      } catch (Exception failure) {
        if (!retries(failure)) {
          throw failure;
        }
        Background.warn(subject() + " failed; retrying", failure);
      }
    }
  }

  private String subject() {
    return "the step of " + share.subscription();
  }

  /** The time of a first step is stored, so that restarts cannot put it off. */
  private void takeOver() {
    FirstSteps firsts = share.outbox == null ? new FirstSteps() : share.outbox.firsts;
    boolean first = results.takeOver(step.period, step.limit, checkpoint.steppedAt(), firsts);
    wakeAt = results.due();
    if (first) {
      checkpoint.beginPeriod(wakeAt - step.period);
    }
    share.steps = this;
    share.unproved = results.errors() > 0 || wakeAt <= Time.now();
    share.countReport();
    checkpoint.tell(Outbox.GATHERED);
  }

  private boolean isEarly() {
    return Time.now() < wakeAt && !results.extraWanted().isDone();
  }

  /**
   * Ends a long wait at the next tenth of a second. Waking the process costs more than most steps.
   */
  private static double sharedWait(double until) {
    double longWait = 5;
    double now = Time.now();
    return (until - now < longWait ? until : Math.ceil(until * 10) / 10) - now;
  }

  /** Waits until a step is due or an operator asks for one, and takes a slot for it. */
  private boolean awaitTurn() throws InterruptedException {
    while (isEarly() && share.isHeld()) {
      Time.awaitAny(sharedWait(wakeAt), share.stopper.asked, results.extraWanted());
    }
    if (!share.isHeld()) {
      return false;
    }
    wakeAt = Math.min(wakeAt, Time.now());
    queued = true;
    slots.free().acquire(); // between two steps, a stop interrupts at once
    queued = false;
    return true;
  }

  /**
   * Returns whether the step is not due, or stands in a queue that has moved since the last call. A
   * queue excuses one period at most. Only the {@link Loop} calls it.
   */
  boolean waitsInOrder() {
    if (!queued) {
      return isEarly();
    }
    long before = seenMoves;
    seenMoves = slots.moves().get();
    return seenMoves != before && (step.period == 0 || Time.now() < wakeAt + step.period);
  }

  /** Returns whether the service knows that the handler is a step. */
  boolean isKnown() {
    return checkpoint.isStored();
  }

  void noteProgress() {
    if (share.stopper.isInStep()) {
      slots.moves().incrementAndGet();
    }
  }

  /** Announces the deadline of a running step, or that it has come. */
  void noteStop(Deadline deadline, boolean passed) {
    if (!share.stopper.isInStep() || deadline.setting().isEmpty()) {
      return;
    }
    if (passed) {
      cancelledBy = deadline.setting();
    }
    results.noteStop(deadline.at());
    checkpoint.tell(Outbox.AT_ONCE);
  }

  private void reportCut() {
    Background.warn(subject() + " was cut by " + cancelledBy + ", and will be repeated");
    results.noteCut(cancelledBy);
    checkpoint.tell(Outbox.AT_ONCE);
  }

  /** Runs no step if the handler has been asked to stop. */
  private void inSlot() throws Exception {
    try {
      if (share.stopper.enterStep()) {
        attempt(Time.now(), progress());
      }
    } catch (Exception failure) {
      if (!share.hasEnded()) {
        noteError(Reason.of(failure));
      }
      throw failure;
    } finally {
      share.stopper.leaveStep();
      slots.free().release();
    }
  }

  private String progress() {
    return share.position() + " " + checkpoint.text();
  }

  private void attempt(double began, String progress) throws Exception {
    results.noteStart();
    share.countReport();
    StepTimeout timeout = new StepTimeout(step.limit);
    share.timedOut = timeout.expired;
    String before = checkpoint.text();
    boolean hasResult = false; // a step that ignores the interrupt may still return a checkpoint
    try {
      step.once(share);
      hasResult = !Objects.equals(checkpoint.text(), before);
    } finally {
      if (cancelledBy != null && !hasResult) {
        reportCut();
      }
      share.timedOut = new CompletableFuture<>();
      timeout.end();
    }
    if (!share.hasEnded()) { // one that was cut is no success, and has not used up its period
      noteSuccess(began, results.isAwaited() || share.chosenWait != null);
      warnOfSpinning(progress.equals(progress()) && Time.now() - began < SPIN_TIME);
    }
  }

  private void noteSuccess(double began, boolean awaited) {
    final double pace = results.isPressing() ? Outbox.GATHERED : Outbox.ROUTINE;
    if (results.noteSuccess(began)) {
      checkpoint.beginPeriod(began);
    }
    if (share.chosenWait != null) {
      results.chooseDue(Time.now() + Time.seconds(share.chosenWait));
    }
    wakeAt = results.due();
    share.unproved = false;
    if (step.period > 0 || awaited || Time.now() >= toldAt + QUIET_SUCCESSES) {
      toldAt = Time.now();
      checkpoint.tell(pace);
    }
  }

  private void warnOfSpinning(boolean idle) {
    spins = idle && wakeAt == Time.LONG_AGO ? spins + 1 : 0;
    if (spins == SPINS_TO_WARN && !step.warnedOfSpinning.getAndSet(true)) {
      Background.warn(
          subject() + " repeats without a pause or progress; set every, or call share.nextIn");
    }
  }

  /**
   * Returns whether a failed step is tried again in place. Only the service can start another run,
   * so a run fails only once the service has confirmed the count.
   */
  private boolean retries(Exception failure) {
    if (share.outbox == null || !share.isHeld()) {
      return false;
    }
    if (results.errors() <= RETRIES_IN_PLACE) {
      return true;
    }
    long pause = 20;
    while (checkpoint.isUnsettled()
        && Time.now() < wakeAt
        && share.sleep(Duration.ofMillis(pause))) {
      pause = Math.min(2 * pause, 500);
    }
    return checkpoint.isUnsettled();
  }

  private void noteError(String reason) {
    double wait =
        Math.min(Math.pow(2, results.errors()), LONGEST_RETRY_WAIT) * Time.between(0.75, 1);
    double chosen = share.chosenWait == null ? 0 : Time.seconds(share.chosenWait);
    wakeAt = Time.now() + Math.max(wait, chosen);
    if (chosen > wait) {
      results.chooseDue(wakeAt);
    }
    results.noteError(reason);
    checkpoint.tell(Outbox.GATHERED);
  }
}
