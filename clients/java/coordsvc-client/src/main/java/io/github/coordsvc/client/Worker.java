package io.github.coordsvc.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * Runs a handler for each subscription that the service gives to this process.
 *
 * <p>Start the program as often as you like: each name has one owner at a time. If a handler ends
 * before it is stopped, the service tries again after a growing wait. The worker keeps the JVM
 * alive until it has left.
 */
public final class Worker implements AutoCloseable {
  private final Member member;
  private final Readiness readiness;
  private final Placed placed;
  private final ThreadLocal<Boolean> inHandler = ThreadLocal.withInitial(() -> false);

  private Worker(Builder settings) {
    member = settings.newMember();
    Consumer<Boolean> onReady = settings.onReady;
    readiness = new Readiness(ready -> member.callbacks.execute(() -> onReady.accept(ready)));
    ThreadFactory threads = settings.threads;
    ThreadFactory marked =
        handler ->
            threads.newThread(() -> {
              inHandler.set(true);
              handler.run();
            });
    Placed.Limits limits = new Placed.Limits(settings.capacity, settings.atOnce, settings.grace);
    placed = new Placed(member, settings.offers.copy(), limits, marked, readiness);
  }

  /** Returns the id under which the dashboard shows this worker. */
  public String instanceId() {
    return member.instanceId;
  }

  /** Returns the subscriptions that it serves now. */
  public List<String> serving() {
    return placed.serving();
  }

  /**
   * Returns true once a heartbeat was answered, unless this version is failing. After ten minutes
   * it stays true. Serve that as the readiness probe.
   */
  public boolean isReady() {
    return readiness.isReady();
  }

  /** Begins to hand the work over, and returns at once. */
  public void drain() {
    member.loop.post(() -> member.departure.begin("graceful"));
  }

  /** Blocks until the worker has left: after {@link #drain}, SIGTERM, or an operator's request. */
  public void awaitDrain() throws InterruptedException {
    try {
      member.left.get();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Hands the work over, and waits for that. If a handler outlasts the drain, it logs a warning and
   * returns. In a handler, it does not wait.
   */
  @Override
  public void close() {
    drain();
    if (inHandler.get()) {
      return;
    }
    double patience =
        Math.max(member.departure.length, Departure.FAREWELL) + 2 * Departure.FAREWELL;
    Share.awaitStop(patience, member.left, placed.shares());
    if (member.departure
        .isFinished()) { // only the last notification is left, and it has a deadline
      member.left.join();
    }
    if (!member.left.isDone()) {
      Background.warn(
          "the drain is over, but these handlers have not stopped: "
              + placed.namesOf(share -> true));
    }
  }

  /** The settings of a worker. */
  public static final class Builder extends MemberBuilder<Builder> {
    private final Offers offers = new Offers();
    private int capacity;
    private int atOnce;
    private double grace = -1;
    private ThreadFactory threads = Background.threads("handler", false);
    private Consumer<Boolean> onReady = ready -> {};
    private boolean closeAtExit = true;

    Builder(Coordsvc settings) {
      super(settings);
    }

    @Override
    Builder self() {
      return this;
    }

    /**
     * Offers a name, a range such as {@code invoices-{0..15}}, or an open range such as {@code
     * tenant-{..}}. An open range covers the {@link Members} whose names begin so.
     */
    public Builder serve(String names, Handler handler) {
      offers.add(names, handler, false);
      return this;
    }

    /**
     * Is like {@link #serve}, for a handler that is slow to start. It loads its state, calls {@link
     * Share#own} for its token, and {@link Share#ready} when it works. In a planned move, it loads
     * while the previous owner still serves.
     */
    public Builder serveStaged(String names, Handler handler) {
      offers.add(names, handler, true);
      return this;
    }

    /** Sets the most subscriptions that this process takes. */
    public Builder capacity(int capacity) {
      if (capacity < 1) {
        throw new IllegalArgumentException("the capacity is " + capacity + "; give at least 1");
      }
      this.capacity = capacity;
      return this;
    }

    /**
     * Sets the time from {@link Share#stopping} until a handler is interrupted. The drain cuts it
     * short. Default: none, and 10 s or more for a {@link Step}.
     */
    public Builder grace(Duration grace) {
      if (grace.isNegative()) {
        throw new IllegalArgumentException("the grace is " + grace + "; give zero or more");
      }
      this.grace = Time.seconds(grace);
      return this;
    }

    /** Sets the most steps that run at a time, and the most staged handlers that load. */
    public Builder atOnce(int atOnce) {
      this.atOnce = Step.checkAtOnce(atOnce);
      return this;
    }

    /** Sets the source of the handlers' threads, such as {@code Thread.ofVirtual().factory()}. */
    public Builder threads(ThreadFactory threads) {
      this.threads = Objects.requireNonNull(threads, "threads");
      return this;
    }

    /** Sets what is called when {@link Worker#isReady} changes. */
    public Builder onReady(Consumer<Boolean> onReady) {
      this.onReady = Objects.requireNonNull(onReady, "onReady");
      return this;
    }

    /** Sets whether a shutdown hook closes the worker, as after SIGTERM. Default: true. */
    public Builder closeAtExit(boolean closeAtExit) {
      this.closeAtExit = closeAtExit;
      return this;
    }

    /**
     * Starts the worker, and waits for its first heartbeat. If the service is unavailable, it
     * returns, and the worker keeps trying.
     *
     * @throws RefusedException if the service refuses that heartbeat
     */
    public Worker start() {
      if (offers.patterns().isEmpty()) {
        throw new IllegalStateException("the worker offers nothing; call serve first");
      }
      Worker worker = new Worker(this);
      if (closeAtExit) {
        Background.closeAtExit(worker::close, worker.member.left);
      }
      worker.member.start(worker.placed);
      return worker;
    }
  }
}
