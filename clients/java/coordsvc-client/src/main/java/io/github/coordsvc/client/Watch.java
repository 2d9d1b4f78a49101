package io.github.coordsvc.client;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** One call of watched work. It connects the work's end and the JVM's with the reporter's drain. */
final class Watch {
  /** How long the start waits for replicas that run, but have no leader. */
  private static final double LEADER_WITHIN = 10;

  /** The seconds between two looks at something that has no future. */
  private static final double POLL = 0.05;

  private final Reporter reporter;
  private final Member member;
  private final WorkThread thread = new WorkThread();

  Watch(Reporter reporter, Member member) {
    this.reporter = reporter;
    this.member = member;
  }

  <E extends Exception> void run(Reporter.Watched<E> work) throws E {
    Background.closeAtExit(this::leaveAtExit, member.left);
    reporter.start();
    member.departure.begun.thenRunAsync(this::interruptIfLate, Background.REQUESTS);
    Map<String, Object> failure = null;
    try {
      awaitReplacements();
      if (!reporter.isDraining()) {
        work.run(reporter);
      }
    } catch (Throwable thrown) {
      if (!thread.end() || !WorkThread.isInterruption(thrown)) {
        failure = Reason.describeFailure(thrown);
        throw thrown;
      }
    } finally {
      thread.end();
      reporter.end(failure);
    }
  }

  /** An outage of the service must not keep the work from starting, so each wait has an end. */
  private void awaitReplacements() {
    Heartbeats heartbeats = member.heartbeats;
    double giveUpAt = Time.now();
    if (!heartbeats.wereAnswered() && member.service.isAlive()) {
      giveUpAt += LEADER_WITHIN;
    }
    boolean logged = false;
    while (!reporter.isDraining() && heartbeats.mayHaveReplacement()) {
      if (heartbeats.wereAnswered()) {
        giveUpAt = heartbeats.staleAt() + member.departure.length;
        if (!logged) {
          Background.warn("waiting for a replacement to hand the work back");
          logged = true;
        }
      }
      if (Time.now() >= giveUpAt) {
        Background.warn(
            "starting without a response from coordsvc; a replacement may still run the same work");
        return;
      }
      Time.awaitAny(POLL, member.departure.begun);
    }
  }

  /** An interrupt closes channels and keeps a Kafka consumer from committing, so it comes last. */
  private void interruptIfLate() {
    Time.awaitAny(Graces.ofWatchedWork(member.departure), thread.ended);
    if (!thread.ended.isDone()) {
      Background.warn("the drain is nearly over; interrupting the work, which has not returned");
      thread.interrupt();
    }
  }

  private void leaveAtExit() {
    if (!reporter.isDraining() && WorkThread.isAnyExiting()) { // its exit code cannot be read
      reporter.end(Map.of("stderr", "the program has called System.exit"));
      return;
    }
    reporter.drain();
    CompletableFuture<Void> left = member.left;
    while (!left.isDone() && !thread.isExiting()) {
      Time.awaitAny(POLL, left);
    }
    reporter.end(null);
  }
}
