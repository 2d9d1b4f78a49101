package io.github.coordsvc.client;

import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Turns a checkpoint into JSON and back. */
final class CheckpointValue {
  private static final int MAX_BYTES = 1 << 10;
  private static final int MAX_DEPTH = 32;
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private CheckpointValue() {}

  /** Takes what Json.read returns. */
  static <T> Optional<T> as(Object read, Class<T> type) {
    Object value = read;
    try {
      if (value instanceof BigDecimal number && type == Long.class) {
        value = number.longValueExact();
      } else if (value instanceof BigDecimal number && type == Integer.class) {
        value = number.intValueExact();
      } else if (value instanceof BigDecimal number && type == Double.class) {
        value = unrounded(number);
      }
      return Optional.ofNullable(type.cast(value));
    } catch (ClassCastException | ArithmeticException other) {
      throw new IllegalStateException(
          "the checkpoint " + Json.write(read) + " is no " + type.getSimpleName(), other);
    }
  }

  /** A rounded whole number could skip work. */
  private static double unrounded(BigDecimal number) {
    double value = number.doubleValue();
    MathContext digits = new MathContext(number.stripTrailingZeros().precision());
    if (number.scale() == 0 && new BigDecimal(value, digits).compareTo(number) != 0) {
      throw new ArithmeticException("it would be rounded to " + value);
    }
    return value;
  }

  static String encode(Object value) {
    requireJson(value, 0);
    String json = Json.write(value);
    int size = json.getBytes(StandardCharsets.UTF_8).length;
    if (size > MAX_BYTES) {
      throw new IllegalArgumentException(
          "the checkpoint has " + size + " bytes of JSON; it may have " + MAX_BYTES);
    }
    return json;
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
      warnUnless(members.keySet().stream().allMatch(String.class::isInstance));
      members.values().forEach(item -> requireJson(item, depth + 1));
    } else if (value instanceof Collection<?> items) {
      warnUnless(items instanceof List);
      items.forEach(item -> requireJson(item, depth + 1));
    } else if (!plain) {
      throw new IllegalArgumentException(
          "a checkpoint is made of strings, finite numbers, booleans, maps and lists; not of this "
              + value.getClass().getName());
    }
  }

  private static void warnUnless(boolean comesBack) {
    if (!comesBack && !WARNED.getAndSet(true)) {
      Background.warn(
          "a checkpoint will come back changed: JSON turns keys into strings, and sets into lists",
          null);
    }
  }
}
