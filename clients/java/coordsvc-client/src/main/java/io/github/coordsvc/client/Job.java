package io.github.coordsvc.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Reports the runs of a job that a scheduler starts, such as cron. */
public final class Job extends MemberBuilder<Job> {
  static final Map<String, Object> INTERRUPTED = Map.of("interrupted", true);

  private static final Duration LONGEST_PERIOD = Duration.ofDays(40);

  private final String name;
  private final Duration nextRunWithin;

  /**
   * The work of one run.
   *
   * @param <E> what it throws
   */
  @FunctionalInterface
  public interface Run<E extends Exception> {
    /** Does the work. The run fails if it throws. */
    void run() throws E;
  }

  Job(Coordsvc settings, String name, Duration nextRunWithin) {
    super(settings);
    if (name.isBlank()) {
      throw new IllegalArgumentException("the job has no name");
    }
    if (!nextRunWithin.isPositive() || nextRunWithin.compareTo(LONGEST_PERIOD) > 0) {
      throw new IllegalArgumentException(
          "nextRunWithin is " + nextRunWithin + "; give a time of up to 40 days");
    }
    this.name = name.strip();
    this.nextRunWithin = nextRunWithin;
  }

  @Override
  Job self() {
    return this;
  }

  /**
   * Does the work in this thread, and reports that as one run. It starts at once, whatever the
   * service does. In an outage, its end waits for two minutes, or for a quarter of the job's time.
   *
   * <p>The run counts as interrupted if the JVM ends first, as after SIGTERM, or if an operator
   * drains it, which interrupts this thread.
   */
  public <E extends Exception> void run(Run<E> work) throws E {
    Member member = newMember();
    member.nextRunWithin = Time.seconds(nextRunWithin);
    Reporter reporter = new Reporter(member, List.of(name), lost -> {});
    WorkThread thread = new WorkThread();
    member.departure.begun.thenRun(thread::interrupt);
    reporter.startRun();
    Background.closeAtExit(() -> reporter.endRun(INTERRUPTED), member.left);
    Map<String, Object> failure = null;
    try {
      work.run();
    } catch (Throwable thrown) {
      failure = Reason.describeFailure(thrown);
      throw thrown;
    } finally {
      reporter.endRun(thread.end() ? INTERRUPTED : failure);
    }
  }
}
