package io.github.coordsvc.client;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Announces a drain, and sends the last notification once the work has stopped. */
final class Departure {
  /** How long the last notification is tried at least. */
  static final double FAREWELL = 1;

  /** It is also tried until so long after a drain began. {@code docker stop} waits 10 s. */
  static final double BRIEF_OUTAGE = 8;

  /** A job tries for longer than a failover takes, because a run without a result has failed. */
  private static final double JOB_FAREWELL = 120;

  /** The seconds of the drain. */
  final double length;

  final CompletableFuture<Void> begun = new CompletableFuture<>();

  private final Member member;
  private final double began = Time.now();
  private volatile double since = Time.NEVER;
  private String intent;
  private Map<String, Object> metadata = Map.of();
  private List<String> subscriptions;
  private double due = Time.NEVER;

  /** A notification is on its way. */
  private boolean open;

  private boolean failed;
  private boolean abrupt;
  private volatile double giveUpAt = Time.NEVER;

  Departure(Member member, double length) {
    this.member = member;
    this.length = length;
  }

  void begin(String intent) {
    if (!hasBegun()) {
      since = Time.now();
      this.intent = intent;
      subscriptions = member.work.serving();
      due = 0;
      begun.complete(null);
    }
  }

  /** Is begin for a program that has ended. Without an earlier drain, its restart must not wait. */
  void beginAtEnd() {
    abrupt |= !hasBegun();
    begin("graceful");
  }

  void blameFailure(Map<String, Object> failure) {
    intent = "health_failure";
    metadata = failure;
  }

  /** Any thread may call it. */
  boolean hasBegun() {
    return since != Time.NEVER;
  }

  /** Returns when the drain began, or NEVER. */
  double since() {
    return since;
  }

  /** Returns null before the drain. */
  String intent() {
    return intent;
  }

  boolean announcementFailed() {
    return failed;
  }

  boolean isFinished() {
    return giveUpAt != Time.NEVER;
  }

  double advance(double now) {
    if (hasBegun() && !isFinished() && member.work.isIdle()) {
      boolean awaited = member.heartbeats.wereAnswered() && !abrupt;
      giveUpAt = Math.max(now + FAREWELL, awaited ? since + BRIEF_OUTAGE : now);
      // A scheduler may start no run of a job until this one has exited.
      double ofJob = Math.min(JOB_FAREWELL, member.nextRunWithin / 4);
      boolean mustExit = metadata.equals(Job.INTERRUPTED);
      giveUpAt = Math.max(giveUpAt, mustExit ? since + BRIEF_OUTAGE : now + ofJob);
      due = 0;
      if (!member.work.isVacated()) {
        Background.warn("the last checkpoints were not stored; the next owners repeat some work");
      }
    }
    if (now >= giveUpAt) {
      Background.warn(
          "coordsvc did not take the last notification; it will wait for the heartbeat timeout");
      member.end();
    } else if (!open && now >= due) {
      announce(now, isFinished());
    }
    return open ? giveUpAt : Math.min(due, giveUpAt);
  }

  private void announce(double now, boolean finished) {
    Map<String, Object> body = member.message();
    body.put("intent", intent);
    body.put("drain_timeout_seconds", finished ? 0 : Math.max(0, since + length - now));
    body.put("finished", finished);
    body.put("subscriptions", subscriptions);
    if (!metadata.isEmpty()) {
      body.put("metadata", metadata);
    }
    if (finished && member.isJob()) {
      member.addPeriod(body);
      body.put("began_seconds_ago", Math.max(0, now - began));
      body.put("stopped_seconds_ago", Math.max(0, now - since));
    }
    open = true;
    due = Time.NEVER;
    Call call =
        Call.post("/v1/shutdowns", body)
            .within(finished ? member.service.farewellTimeout() : Call.TIMEOUT);
    member.loop.onAnswer(member.service.submit(call), answer -> taken(finished), this::notTaken);
  }

  private void taken(boolean finished) {
    open = false;
    if (finished) {
      member.end();
    }
  }

  private void notTaken(Throwable failure) {
    if (member.isJob() && isFinished() && failure instanceof RefusedException) {
      Background.warn("coordsvc refused the run's result: " + failure.getMessage());
      member.end();
    }
    open = false;
    failed = true;
    due = Math.min(due, Time.now() + Time.between(0.2, 0.5));
  }
}
