package io.github.coordsvc.client;

import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Sends held heartbeats, one after the other, and retries them during an outage. */
final class Heartbeats {
  /** The least time between two heartbeats. */
  private static final double SPACING = 0.02;

  /** The least time that an answer may take beyond its hold. */
  private static final double LEEWAY = 0.3;

  private final Member member;
  private final Map<String, String> labels;

  /** When the newest heartbeat that was answered had been sent. */
  private volatile double answeredAt = Time.LONG_AGO;

  private volatile double timeout = 15;
  private volatile boolean mayHaveReplacement = true;
  private double interval = 5;
  private double disconnectTimeout = 3;

  /** The ETag of the newest answer; "" if the next answer must not be held. */
  private String seen = "";

  private double sentAt = Time.LONG_AGO;
  private double due;

  /** The newest heartbeat has not ended. */
  private boolean open;

  private int failures;
  private double failingSince = Time.NEVER;
  private boolean refused;

  /** The service answers that another process has this id. */
  private boolean replaced;

  Heartbeats(Member member, Map<String, String> labels) {
    this.member = member;
    this.labels = labels;
  }

  /** Returns when the service may take this process for stale. Any thread may call it. */
  double staleAt() {
    return answeredAt + timeout;
  }

  boolean wereAnswered() {
    return answeredAt != Time.LONG_AGO;
  }

  /** Is true until an answer says that no replacement runs this worker's subscriptions. */
  boolean mayHaveReplacement() {
    return mayHaveReplacement;
  }

  boolean areFailing() {
    return failures > 1;
  }

  void hurry() {
    if (failures == 0) {
      due = Math.min(due, sentAt + SPACING);
    }
  }

  /**
   * Sends a heartbeat if one is due. An open one is not cancelled, because a broken connection
   * suggests a crash. The next one makes the service answer it.
   */
  double advance(double now) {
    if (now < due) {
      return due;
    }
    double overdue = interval + Math.max(interval / 4, LEEWAY);
    if (open && now >= sentAt + overdue) {
      member.service.passOver();
    }
    boolean vacated = replaced && member.work.isVacated();
    Map<String, Object> body = member.message();
    member.loop.onAnswer(
        send(body, now, overdue),
        reply -> answered(now, vacated, body.containsKey("checkpoints"), reply),
        failure -> unanswered(now, failure));
    seen = "";
    sentAt = now;
    open = true;
    due = now + beforeDeadlines(overdue, now);
    return due;
  }

  private CompletableFuture<Fields> send(Map<String, Object> body, double now, double overdue) {
    body.put("timestamp", Instant.now().toString());
    body.put("labels", labels);
    member.work.describe(body);
    member.addPeriod(body);
    Call call = Call.post("/v1/heartbeats/held", body);
    if (!seen.isEmpty()) {
      return member.service.submit(call.holding(overdue, "?seen=" + Call.escape(seen)));
    }
    if (wereAnswered()) {
      body.put("unanswered_seconds", now - answeredAt);
    }
    // The many retries before the heartbeat timeout must not each try the other replicas after it.
    boolean hurried = failures > 0 && now < staleAt();
    return member.service.submit(hurried ? call.until(staleAt()) : call);
  }

  /** Shortens the wait for the next heartbeat during an outage. */
  private double beforeDeadlines(double wait, double now) {
    if (failures == 0) {
      return wait;
    }
    double connected = Time.beforeDeadline(wait, failingSince + disconnectTimeout - now);
    return Time.beforeDeadline(connected, staleAt() - now);
  }

  private void answered(double sent, boolean vacated, boolean saves, Fields reply) {
    if (sent < answeredAt) {
      return;
    }
    if (areFailing() || refused) {
      Background.warn("coordsvc answers again");
    }
    refused = false;
    failingSince = Time.NEVER;
    failures = 0;
    mayHaveReplacement = reply.is("awaits_replacement");
    answeredAt = sent;
    timeout = reply.number("heartbeat_timeout_seconds", timeout);
    interval =
        Math.max(Math.min(reply.number("next_heartbeat_seconds", timeout), timeout / 3), 0.1);
    disconnectTimeout = reply.number("disconnect_timeout_seconds", disconnectTimeout);
    if (reply.is("lifeline")) {
      member.lifeline.keep(member.message());
    }
    if (saves) {
      member.work.settle(reply);
    }
    member.work.apply(reply);
    if (sent == sentAt) {
      open = false;
      seen = reply.text("etag");
      due = Math.min(due, sent + (seen.isEmpty() ? interval : SPACING));
      checkId(reply.text("outcome").equals("ignored_stale"), vacated);
    }
    if (reply.objects("directives").stream().anyMatch(d -> d.text("type").equals("drain"))) {
      member.departure.begin("maintenance");
    }
    member.first.complete(null);
  }

  /**
   * Takes a new id if another process has the default one, once the service knows that the handlers
   * have stopped.
   */
  private void checkId(boolean taken, boolean vacated) {
    boolean known = replaced;
    replaced = taken;
    if (!taken) {
      return;
    }
    if (member.defaultId == null || member.departure.hasBegun()) {
      if (!known) {
        Background.warn(
            "another worker sends heartbeats as " + member.instanceId + "; give each its own id");
      }
      return;
    }
    if (vacated) {
      member.instanceId = member.defaultId + "-" + UUID.randomUUID().toString().substring(0, 6);
      replaced = false;
      member.lifeline.close();
      Background.warn(
          "another process has the same default id; changing it to " + member.instanceId);
    }
    if (member.work.isVacated()) {
      seen = "";
      hurry();
    }
  }

  private void unanswered(double sent, Throwable failure) {
    if (sent < answeredAt) {
      return;
    }
    boolean refusal = failure instanceof RefusedException;
    if (refusal && !member.isJob() && member.first.completeExceptionally(failure)) {
      member.end();
      return;
    }
    double now = Time.now();
    failingSince = Math.min(failingSince, now);
    failures++;
    if (failures == 2 || refusal && !refused) {
      Background.warn(
          "cannot reach coordsvc, or it does not take heartbeats; retrying: "
              + failure.getMessage());
      member.first.complete(null);
    }
    refused = refusal;
    if (sent == sentAt) {
      boolean brief = now - failingSince < Departure.BRIEF_OUTAGE; // work may wait for this worker
      double longest = Math.min(interval, brief ? 1 : now - failingSince);
      double wait = Math.min(longest, 0.05 * Math.pow(2, failures)) * Time.between(0.5, 1);
      open = false;
      due = now + (areFailing() ? beforeDeadlines(wait, now) : SPACING);
    }
  }
}
