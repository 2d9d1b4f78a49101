package io.github.coordsvc.client;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * Reports a program that chooses its work itself, so that the service notices what does not run.
 * {@link Builder#watch} passes one to its work, and suits most programs. One from {@link
 * Builder#start} keeps the JVM alive until it is closed, and installs no shutdown hook.
 */
public final class Reporter implements AutoCloseable {
  private final Member member;
  private final Reported work;

  /**
   * Work that the program has chosen itself.
   *
   * @param <E> what it throws
   */
  @FunctionalInterface
  public interface Watched<E extends Exception> {
    /** Does the work until {@link Reporter#isDraining} is true. If it throws, that is a crash. */
    void run(Reporter reporter) throws E;
  }

  Reporter(Member member, List<String> serves, Consumer<String> onLost) {
    this.member = member;
    work = new Reported(member, onLost);
    work.serves = serves;
  }

  void start() {
    member.start(work);
  }

  /** Begins the heartbeats of a job's run, which does not wait for them. */
  void startRun() {
    member.begin(work);
  }

  void endRun(Map<String, Object> failure) {
    // The result of a very short run must not overtake its first heartbeat.
    member.first.completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    end(failure);
  }

  /** Returns the id under which the dashboard shows this program. */
  public String instanceId() {
    return member.instanceId;
  }

  /** Says what the program serves now. A heartbeat reports a change at once. */
  public void serves(Collection<String> names) {
    List<String> sorted = sorted(names);
    work.positions.keySet().retainAll(Set.copyOf(sorted));
    if (!sorted.equals(work.serves)) {
      work.serves = sorted;
      member.hurry();
    }
  }

  /**
   * Reports how far a subscription has come, and the age of its oldest message that is not handled;
   * zero for none. The service raises an alarm if one that is behind keeps its position. The report
   * holds until the next, or until {@link #serves} leaves the name out.
   */
  public void position(String name, long position, Duration behind) {
    // Only a change counts, so the low bits suffice of a number that JSON cannot carry.
    long carried = Math.max(position, 0) % (1L << 53);
    work.positions.put(
        name.strip(), Map.of("position", carried, "behind_seconds", Share.lagSeconds(behind)));
  }

  /** Counts a message that has succeeded. The service raises an alarm if most keep failing. */
  public void messageSucceeded() {
    work.succeeded.increment();
  }

  /** Counts a message that was given up. Don't count one that will be retried. */
  public void messageFailed() {
    work.failed.increment();
  }

  private static List<String> sorted(Collection<String> names) {
    return names.stream()
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  /** Announces that the program is leaving. */
  public void drain() {
    member.loop.post(() -> member.departure.begin("graceful"));
  }

  /**
   * Returns true after {@link #drain}, or an operator's request. Finish the work and close then.
   */
  public boolean isDraining() {
    return member.departure.hasBegun();
  }

  /** Waits, and returns whether the work may go on. A drain ends the wait at once. */
  public boolean sleep(Duration wait) {
    Time.awaitAny(Time.seconds(wait), member.departure.begun);
    return !isDraining() && !Thread.currentThread().isInterrupted();
  }

  /** Reports that the work has failed, and is like {@link #close} otherwise. */
  public void fail() {
    end(Map.of());
  }

  /**
   * Reports that the work has stopped. In an outage it waits for a second, or until 8 s after
   * {@link #drain}.
   */
  @Override
  public void close() {
    end(null);
  }

  /**
   * Posts one task, because the loop would announce an orderly drain between two. failure is null
   * if the work has ended in order.
   */
  void end(Map<String, Object> failure) {
    member.loop.post(() -> {
      member.departure.beginAtEnd();
      if (failure != null && !work.finished) {
        member.departure.blameFailure(failure);
      }
      work.finished = true;
    });
    member.left.join();
  }

  private static final class Reported implements Work {
    private final Member member;
    private final Consumer<String> onLost;
    private final Map<String, Object> positions = new ConcurrentHashMap<>();
    private final LongAdder succeeded = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private volatile List<String> serves;
    private boolean finished;
    private Set<String> lost = Set.of();

    Reported(Member member, Consumer<String> onLost) {
      this.member = member;
      this.onLost = onLost;
    }

    @Override
    public void describe(Map<String, Object> heartbeat) {
      List<String> now = serves;
      heartbeat.put("subscriptions", now);
      heartbeat.put("pending", member.departure.hasBegun() ? now : List.of());
      if (succeeded.sum() + failed.sum() > 0) {
        heartbeat.put("messages", Map.of("succeeded", succeeded.sum(), "failed", failed.sum()));
      }
      Map<String, Object> reports = new HashMap<>(positions);
      reports.keySet().retainAll(Set.copyOf(now));
      if (!reports.isEmpty()) {
        heartbeat.put("work", reports);
      }
    }

    @Override
    public List<String> serving() {
      return serves;
    }

    @Override
    public void apply(Fields reply) {
      Set<String> before = lost;
      lost = new HashSet<>();
      for (Fields loss : reply.objects("lost")) {
        String name = loss.text("subscription");
        lost.add(name);
        if (!before.contains(name)) {
          Background.warn(loss.text("holder") + " has taken " + name + " over; stop serving it");
          member.callbacks.execute(() -> onLost.accept(name));
        }
      }
    }

    @Override
    public double advance(double now) {
      return Time.NEVER;
    }

    @Override
    public boolean isIdle() {
      return finished;
    }

    @Override
    public boolean isVacated() {
      return true;
    }
  }

  /** The settings of a reporter. */
  public static final class Builder extends MemberBuilder<Builder> {
    private List<String> serves = List.of();
    private Consumer<String> onLost;

    Builder(Coordsvc settings) {
      super(settings);
    }

    @Override
    Builder self() {
      return this;
    }

    /** Sets what the program serves at its start. */
    public Builder serves(Collection<String> names) {
      serves = sorted(names);
      return this;
    }

    /**
     * Sets what is called when another process has taken a subscription over. Stop it, and report
     * that.
     */
    public Builder onLost(Consumer<String> onLost) {
      this.onLost = Objects.requireNonNull(onLost, "onLost");
      return this;
    }

    /**
     * Begins the heartbeats, and waits for the first. If the service is unavailable, it returns,
     * and they go on.
     *
     * @throws RefusedException if the service refuses that heartbeat
     */
    public Reporter start() {
      Reporter reporter =
          new Reporter(newMember(), serves, Objects.requireNonNullElse(onLost, name -> {}));
      reporter.start();
      return reporter;
    }

    /**
     * Does the work in this thread, and reports it until it has ended. It starts once no
     * replacement runs what it {@link #serves}.
     *
     * <p>The work must return when {@link Reporter#isDraining} is true: after SIGTERM, when an
     * operator drains the worker, or, without {@link #onLost}, when another process has taken one
     * of those subscriptions over. If it still runs 5 seconds before the drain's end, this thread
     * is interrupted. Any other exception is reported as a crash, and thrown again.
     *
     * @throws RefusedException if the service refuses the first heartbeat
     */
    public <E extends Exception> void watch(Watched<E> work) throws E {
      Member member = newMember();
      List<String> fixed = serves;
      Consumer<String> drainIfFixed =
          name -> {
            if (fixed.contains(name)) {
              member.loop.post(() -> member.departure.begin("graceful"));
            }
          };
      Consumer<String> lost = Objects.requireNonNullElse(onLost, drainIfFixed);
      new Watch(new Reporter(member, serves, lost), member).run(work);
    }
  }
}
