package io.github.coordsvc.client;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * A request. It has no body if it is a GET. Only the first replica is asked to wait: for hold
 * seconds, by the query held. After the time until, no further replica is asked.
 */
record Call(
    String method,
    String path,
    Map<String, ?> body,
    double timeout,
    double hold,
    String held,
    double until) {
  static final double TIMEOUT = 2;

  static Call of(String method, String path, Map<String, ?> body) {
    return new Call(method, path, body, TIMEOUT, 0, "", Time.NEVER);
  }

  static Call get(String path) {
    return of("GET", path, null);
  }

  static Call post(String path, Map<String, ?> body) {
    return of("POST", path, body);
  }

  Call within(double seconds) {
    return new Call(method, path, body, seconds, hold, held, until);
  }

  Call holding(double seconds, String query) {
    return new Call(method, path, body, timeout, seconds, query, until);
  }

  Call until(double time) {
    return new Call(method, path, body, timeout, hold, held, time);
  }

  static String escape(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
