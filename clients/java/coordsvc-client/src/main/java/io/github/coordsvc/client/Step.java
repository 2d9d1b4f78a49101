package io.github.coordsvc.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A handler that calls its body again and again. The body's result is the next checkpoint.
 *
 * <p>A planned stop waits for the running step, and interrupts it only when its grace has ended. So
 * only a crash repeats a step. A step that throws is retried here twice. From the third exception
 * in a row on, the run fails, and the service starts it again from the last checkpoint.
 */
public final class Step implements Handler {
  /** One step: a batch, a page, a job. */
  @FunctionalInterface
  public interface Body {
    /** Returns the next checkpoint, as for {@link Share#save}. Null keeps the last one. */
    Object run(Share share) throws Exception;
  }

  final double period;
  final double limit;
  final AtomicBoolean warnedOfSpinning = new AtomicBoolean();
  private final Body body;

  /** Is null if the worker's limit applies. */
  private final Slots ownSlots;

  private Step(Body body, double period, double limit, Slots ownSlots) {
    this.body = body;
    this.period = period;
    this.limit = limit;
    this.ownSlots = ownSlots;
  }

  /** Returns a handler whose steps follow one another at once. */
  public static Step of(Body body) {
    return new Step(Objects.requireNonNull(body, "body"), 0, 0, null);
  }

  /**
   * Returns a copy with that time from the start of one step to the start of the next, also across
   * owners. A first step runs at once, but many are spread over it. Missed ones are not made up.
   */
  public Step every(Duration every) {
    return new Step(body, seconds("every", every), limit, ownSlots);
  }

  /** Returns a copy whose steps are interrupted after that time, and then count as failed. */
  public Step timeout(Duration timeout) {
    return new Step(body, period, seconds("timeout", timeout), ownSlots);
  }

  private static double seconds(String name, Duration given) {
    if (given.isNegative()) {
      throw new IllegalArgumentException(name + " is " + given + "; give a positive duration");
    }
    return Time.seconds(given);
  }

  /** Returns a copy of which at most so many steps run at a time. */
  public Step atOnce(int most) {
    return new Step(body, period, limit, new Slots(checkAtOnce(most)));
  }

  static int checkAtOnce(int most) {
    if (most < 1) {
      throw new IllegalArgumentException("atOnce is " + most + "; give at least 1");
    }
    return most;
  }

  /**
   * Runs one step on this thread, as in a test with a share of its own. The share then has the next
   * checkpoint.
   *
   * @return what the step has passed to {@link Share#nextIn}
   */
  public Optional<Duration> once(Share share) throws Exception {
    share.chosenWait = null;
    share.reads = new CheckpointReads();
    try {
      Object next = body.run(share);
      if (next != null) {
        share.save(next);
      }
    } finally {
      share.reads = null;
    }
    return Optional.ofNullable(share.chosenWait);
  }

  @Override
  public void run(Share share) throws Exception {
    share.own();
    share.stopper.leaveStep();
    new StepLoop(this, share, ownSlots == null ? share.slots : ownSlots).run();
  }
}
