package io.github.coordsvc.client;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The names that a worker offers, each with its handler. */
final class Offers {
  /** A handler, and the number of one name in its range; -1 outside a range. */
  record Match(Handler handler, boolean staged, long index) {}

  private record Offer(Handler handler, boolean staged) {}

  /** Of two open ranges that cover a name, the longer comes first. */
  private final Map<String, Offer> byPattern =
      new TreeMap<>(
          Comparator.comparing(String::length).reversed().thenComparing(Comparator.naturalOrder()));

  private final Map<Range, Offer> byRange = new LinkedHashMap<>();

  void add(String pattern, Handler handler, boolean staged) {
    String trimmed = pattern.strip();
    Offer offer = new Offer(Objects.requireNonNull(handler, "handler"), staged);
    if (trimmed.isEmpty()) {
      throw new IllegalArgumentException("the name of a subscription is empty");
    }
    if (byPattern.putIfAbsent(trimmed, offer) != null) {
      throw new IllegalArgumentException(trimmed + " has two handlers");
    }
    Range.parse(trimmed).ifPresent(range -> byRange.put(range, offer));
  }

  Offers copy() {
    Offers copy = new Offers();
    copy.byPattern.putAll(byPattern);
    copy.byRange.putAll(byRange);
    return copy;
  }

  List<String> patterns() {
    return byPattern.keySet().stream().sorted().toList();
  }

  boolean anyStaged() {
    return byPattern.values().stream().anyMatch(Offer::staged);
  }

  /** The name itself wins over a range, and a range over an open one. */
  Match match(String name) {
    Offer exact = byPattern.get(name);
    if (exact != null) {
      return new Match(exact.handler, exact.staged, -1);
    }
    for (Map.Entry<Range, Offer> range : byRange.entrySet()) {
      long index = range.getKey().numberIn(name);
      if (index >= 0) {
        return new Match(range.getValue().handler, range.getValue().staged, index);
      }
    }
    for (Map.Entry<String, Offer> open : byPattern.entrySet()) {
      if (Range.prefixOfOpen(open.getKey()).filter(name::startsWith).isPresent()) {
        return new Match(open.getValue().handler, open.getValue().staged, -1);
      }
    }
    Handler refusal =
        share -> {
          throw new IllegalStateException("this worker does not offer " + name);
        };
    return new Match(refusal, false, -1);
  }
}
