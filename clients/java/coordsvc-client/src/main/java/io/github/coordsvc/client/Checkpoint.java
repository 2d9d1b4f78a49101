package io.github.coordsvc.client;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.DoubleConsumer;

/**
 * The checkpoint of one grant. Handlers change it on their threads, and the {@link Loop} sends it.
 */
final class Checkpoint {
  final long token;
  final StepRecord step = new StepRecord();
  double sentAt = Time.LONG_AGO;

  /** A list has come without this grant. */
  boolean unlisted;

  /** Is null without a worker. */
  private final DoubleConsumer hurry;

  private String text;
  private double steppedAt;
  private boolean hasSaved;
  private boolean hasStepped;
  private long sequence;

  /** The service has answered the saves up to this one. */
  private long settled;

  /** The saves up to this one are urgent. */
  private long flushed;

  private String refusal = "";
  private CompletableFuture<Void> answered = new CompletableFuture<>();

  /** Takes LONG_AGO for a subscription without a schedule. */
  Checkpoint(long token, String text, double steppedAt, DoubleConsumer hurry) {
    this.token = token;
    this.text = text;
    this.steppedAt = steppedAt;
    this.hurry = hurry;
  }

  private synchronized void change() {
    sequence++;
    if (hurry != null) {
      hurry.accept(Time.NEVER);
    }
  }

  void save(Object value) {
    String json = CheckpointValue.encode(value);
    synchronized (this) {
      text = json;
      hasSaved = true;
      change();
    }
  }

  /** Gives a value a last chance that a limit has refused, or that no step has sent yet. */
  synchronized void unlist() {
    unlisted = true;
    if (hasSaved && (sequence == 0 || !refusal.isEmpty())) {
      change();
    }
  }

  /** Takes the value of this process's run that was cut off. */
  synchronized void goOnFrom(Checkpoint own) {
    text = own.text();
    hasSaved = true;
    // A step sends it with its first report; an earlier save would delete the step's record.
    if (!own.step.hasBegun()) {
      change();
    }
  }

  synchronized double steppedAt() {
    return steppedAt;
  }

  synchronized String text() {
    return text;
  }

  synchronized void beginPeriod(double at) {
    steppedAt = at;
    hasStepped = true;
  }

  /** Has the step's record sent. */
  synchronized void tell(double pace) {
    change();
    sendSoon(pace);
  }

  /** Returns whether the service has taken a save of this grant. */
  synchronized boolean isStored() {
    return settled > 0 && refusal.isEmpty();
  }

  synchronized boolean isUnsettled() {
    return sequence > settled;
  }

  synchronized boolean isUrgent() {
    return flushed > settled;
  }

  synchronized void makeUrgent() {
    flushed = sequence;
  }

  /** Returns the number of the save to wait for. */
  private synchronized long sendSoon(double pace) {
    if (hurry == null) {
      return 0;
    }
    makeUrgent();
    if (isUrgent()) {
      hurry.accept(pace);
    }
    return sequence;
  }

  void flush(CompletableFuture<Void> ended) {
    long wanted = sendSoon(Outbox.AT_ONCE);
    while (true) {
      CompletableFuture<Void> next;
      synchronized (this) {
        if (settled >= wanted && refusal.isEmpty()) {
          return;
        } else if (settled >= wanted) {
          throw new LostException("the checkpoint was not stored: " + refusal);
        } else if (ended.isDone()) {
          throw new LostException("the subscription has ended before its checkpoint was stored");
        }
        next = answered;
      }
      Time.awaitAny(Departure.BRIEF_OUTAGE, next, ended);
    }
  }

  synchronized Map<String, Object> message(String name) {
    Map<String, Object> message = new LinkedHashMap<>();
    message.put("subscription", name);
    message.put("fencing_token", token);
    message.put("sequence", sequence);
    if (hasSaved) {
      message.put("json", text);
    }
    if (hasStepped) {
      message.put("step_age_seconds", Time.now() - steppedAt);
    }
    if (step.hasBegun()) {
      message.put("step", step.report());
    }
    return message;
  }

  synchronized void settle(Fields receipt) {
    if (receipt.integer("sequence") <= settled) {
      return;
    }
    String refused = receipt.text("refused");
    if (!refused.isEmpty() && !refused.equals(refusal)) {
      Background.warn(
          "the checkpoint of " + receipt.text("subscription") + " was not stored: " + refused);
    }
    refusal = refused;
    settled = receipt.integer("sequence");
    answered.complete(null);
    answered = new CompletableFuture<>();
  }
}
