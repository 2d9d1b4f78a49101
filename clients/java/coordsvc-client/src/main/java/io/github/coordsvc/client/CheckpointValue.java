package io.github.coordsvc.client;

import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Turns a checkpoint into JSON and back. */
final class CheckpointValue {
  private static final int MAX_BYTES = 1 << 10;
  private static final int MAX_DEPTH = 32;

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
    requireJson(value, "checkpoint", 0);
    String json = Json.write(value);
    int size = json.getBytes(StandardCharsets.UTF_8).length;
    if (size > MAX_BYTES) {
      throw new IllegalArgumentException(
          "the checkpoint has " + size + " bytes of JSON; it may have " + MAX_BYTES);
    }
    return json;
  }

  /** Throws for a part that JSON lacks, or that the next step would misread. */
  private static void requireJson(Object value, String field, int depth) {
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("the checkpoint nests deeper than " + MAX_DEPTH);
    } else if (value instanceof Map<?, ?> members) {
      members.forEach((key, item) -> requireJson(item, fieldOf(field, key), depth + 1));
    } else if (value instanceof List<?> items) {
      int index = 0;
      for (Object item : items) {
        requireJson(item, field + "[" + index++ + "]", depth + 1);
      }
    } else if (value instanceof Collection<?>) {
      throw new IllegalArgumentException(
          field + " is a collection that would come back as a List; write List.copyOf(items)");
    } else if (!isPlain(value)) {
      throw new IllegalArgumentException(
          field
              + " is a "
              + value.getClass().getName()
              + "; write strings, finite numbers, booleans, maps and lists");
    }
  }

  private static String fieldOf(String map, Object key) {
    if (!(key instanceof String)) {
      throw new IllegalArgumentException(
          map + " has the key " + key + ", which would come back as a String; write it as one");
    }
    return map + "." + key;
  }

  private static boolean isPlain(Object value) {
    return value == null
        || value instanceof String
        || value instanceof Boolean
        || value instanceof Number number && Double.isFinite(number.doubleValue());
  }
}
