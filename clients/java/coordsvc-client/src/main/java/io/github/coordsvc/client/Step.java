package io.github.coordsvc.client;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;

/**
 * A handler that calls its body again and again. The body's result is the next checkpoint.
 *
 * <p>A planned stop waits for the running step, for the worker's grace or 10 s, and interrupts it
 * only then. So only a crash repeats a step. After an exception, the run has failed, and the
 * service starts it again from the last checkpoint.
 */
public final class Step implements Handler {
  private static final double GRACE = 10;

  /** One step: a batch, a page, a job. */
  @FunctionalInterface
  public interface Body {
    /** Returns the next checkpoint, as for {@link Share#save}. Null keeps the last one. */
    Object run(Share share) throws Exception;
  }

  private final Body body;
  private final double every;

  /** Is null if the worker's limit applies. */
  private final Semaphore ownSlots;

  private Step(Body body, double every, Semaphore ownSlots) {
    this.body = body;
    this.every = every;
    this.ownSlots = ownSlots;
  }

  /** Returns a handler whose steps follow one another at once. */
  public static Step of(Body body) {
    return new Step(Objects.requireNonNull(body, "body"), 0, null);
  }

  /**
   * Returns a copy with that time from the start of one step to the start of the next, also across
   * owners. First steps are spread over it, and missed ones are not made up.
   */
  public Step every(Duration every) {
    if (every.isNegative()) {
      throw new IllegalArgumentException("every is " + every + "; give a positive duration");
    }
    return new Step(body, Time.seconds(every), ownSlots);
  }

  /** Returns a copy of which at most so many steps run at a time. */
  public Step atOnce(int most) {
    return new Step(body, every, slots(most));
  }

  static Semaphore slots(int most) {
    return new Semaphore(checkAtOnce(most), true);
  }

  static int checkAtOnce(int most) {
    if (most < 1) {
      throw new IllegalArgumentException("atOnce is " + most + "; give at least 1");
    }
    return most;
  }

  @Override
  public void run(Share share) throws Exception {
    share.own();
    share.stopper.beginSteps(GRACE);
    if (!awaitCheckpoint(share)) {
      return;
    }
    double due = firstDue(share.checkpoint);
    share.unproved = due <= Time.now();
    share.ready();
    Semaphore slots = ownSlots == null ? share.slots : ownSlots;
    while (awaitTurn(share, due, slots)) {
      try {
        if (!share.stopper.enterStep()) {
          return;
        }
        due = once(share) + every;
      } finally {
        share.stopper.leaveStep();
        slots.release();
      }
    }
  }

  /** Never starts from nothing on an older service. Meanwhile it does not count as served. */
  private static boolean awaitCheckpoint(Share share) {
    if (share.checkpoint == null) {
      Background.warn("the step of " + share.subscription() + " waits: " + share.whyNoCheckpoint);
      share.startAgain();
    }
    while (share.checkpoint == null) {
      if (!share.sleep(Duration.ofMillis(500))) {
        return false;
      }
    }
    return true;
  }

  /**
   * A new subscription gets a random schedule. It is stored, so that restarts cannot put it off.
   */
  private double firstDue(Checkpoint checkpoint) {
    if (every == 0) {
      return Time.LONG_AGO;
    }
    if (checkpoint.steppedAt() == Time.LONG_AGO) {
      checkpoint.noteStep(Time.now() - Time.between(0, every));
    }
    return checkpoint.steppedAt() + every;
  }

  /** Waits until a step is due, and takes a slot for it. */
  private static boolean awaitTurn(Share share, double due, Semaphore slots)
      throws InterruptedException {
    share.idle = true;
    boolean goesOn = share.sleep(Duration.ofNanos(Time.nanos(due - Time.now())));
    if (goesOn) {
      slots.acquire(); // between two steps, a stop interrupts at once
    }
    share.idle = false;
    return goesOn;
  }

  /** Returns when the step began. */
  private double once(Share share) throws Exception {
    double began = Time.now();
    Object next = body.run(share);
    if (next != null) {
      share.save(next);
    }
    if (every > 0 && !share.hasEnded()) { // a step that was cut short has not used up its period
      share.checkpoint.noteStep(began);
    }
    share.unproved = false;
    share.countReport();
    return began;
  }
}
