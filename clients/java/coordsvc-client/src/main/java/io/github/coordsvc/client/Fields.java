package io.github.coordsvc.client;

import java.util.List;
import java.util.Map;

/**
 * A JSON object of the service. A key that is absent, or has another type, reads as the default.
 */
record Fields(Map<?, ?> all) {
  static Fields of(Object value) {
    return new Fields(value instanceof Map<?, ?> map ? map : Map.of());
  }

  /** Returns no fields for anything but a JSON object, such as a proxy's page. */
  static Fields read(String text) {
    try {
      return of(Json.read(text));
    } catch (IllegalArgumentException notJson) {
      return of(null);
    }
  }

  boolean has(String key) {
    return all.get(key) != null;
  }

  String text(String key) {
    return all.get(key) instanceof String text ? text : "";
  }

  /** Returns any value as JSON, or null. */
  String json(String key) {
    return has(key) ? Json.write(all.get(key)) : null;
  }

  boolean is(String key) {
    return Boolean.TRUE.equals(all.get(key));
  }

  long integer(String key) {
    return all.get(key) instanceof Number number ? number.longValue() : 0;
  }

  double number(String key, double absent) {
    return all.get(key) instanceof Number number ? number.doubleValue() : absent;
  }

  List<?> list(String key) {
    return all.get(key) instanceof List<?> list ? list : List.of();
  }

  List<Fields> objects(String key) {
    return list(key).stream().map(Fields::of).toList();
  }
}
