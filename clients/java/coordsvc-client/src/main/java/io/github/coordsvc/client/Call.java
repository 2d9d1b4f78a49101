package io.github.coordsvc.client;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * A request. It has no body if it is a GET. Only the first replica is asked to wait: for hold
 * seconds, by the query held.
 */
record Call(
    String method, String path, Map<String, ?> body, double timeout, double hold, String held) {
  static final double TIMEOUT = 2;

  static Call get(String path) {
    return new Call("GET", path, null, TIMEOUT, 0, "");
  }

  static Call post(String path, Map<String, ?> body) {
    return new Call("POST", path, body, TIMEOUT, 0, "");
  }

  Call within(double seconds) {
    return new Call(method, path, body, seconds, hold, held);
  }

  Call holding(double seconds, String query) {
    return new Call(method, path, body, timeout, seconds, query);
  }

  static String escape(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
