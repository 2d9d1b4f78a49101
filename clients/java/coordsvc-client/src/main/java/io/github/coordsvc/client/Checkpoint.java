package io.github.coordsvc.client;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.DoubleConsumer;

/**
 * The checkpoint of one grant. Handlers change it on their threads, and the {@link Loop} sends it.
 */
final class Checkpoint {
  static final String TOO_OLD =
      "this version of coordsvc keeps no checkpoints; upgrade the service";

  private static final int MAX_BYTES = 1 << 10;
  private static final int MAX_DEPTH = 32;

  final long token;
  final StepRecord step = new StepRecord();
  double sentAt = Time.LONG_AGO;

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

  synchronized <T> Optional<T> read(Class<T> type) {
    Object value = Json.read(text);
    try {
      if (value instanceof BigDecimal number && type == Long.class) {
        value = number.longValueExact();
      } else if (value instanceof BigDecimal number && type == Integer.class) {
        value = number.intValueExact();
      } else if (value instanceof BigDecimal number && type == Double.class) {
        value = number.doubleValue();
      }
      return Optional.ofNullable(type.cast(value));
    } catch (ClassCastException | ArithmeticException other) {
      throw new IllegalStateException(
          "the checkpoint " + text + " is no " + type.getSimpleName(), other);
    }
  }

  void save(Object value) {
    requireJson(value, 0);
    String json = Json.write(value);
    int size = json.getBytes(StandardCharsets.UTF_8).length;
    if (size > MAX_BYTES) {
      throw new IllegalArgumentException(
          "the checkpoint has " + size + " bytes of JSON; it may have " + MAX_BYTES);
    }
    synchronized (this) {
      text = json;
      hasSaved = true;
      sequence++;
    }
  }

  private static void requireJson(Object value, int depth) {
    boolean plain =
        value == null
            || value instanceof String
            || value instanceof Boolean
            || value instanceof Number number && Double.isFinite(number.doubleValue());
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("the checkpoint nests deeper than " + MAX_DEPTH);
    } else if (value instanceof Map<?, ?> members) {
      requireJson(members.values(), depth);
    } else if (value instanceof Collection<?> items) {
      items.forEach(item -> requireJson(item, depth + 1));
    } else if (!plain) {
      throw new IllegalArgumentException(
          "a checkpoint is made of strings, finite numbers, booleans, maps and lists; not of this "
              + value.getClass().getName());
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
    sequence++;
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

  synchronized Map<String, Object> message(String name, boolean withStep) {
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
    if (withStep && step.hasBegun()) {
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
