package io.github.coordsvc.client;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A name such as {@code invoices-{0..15}}. */
record Range(String prefix, long first, long last, int width, String suffix) {
  /** Ends an open range, which covers the members whose names begin with the rest. */
  static final String OPEN = "{..}";

  private static final Pattern FORM = Pattern.compile("(.*)\\{(\\d{1,18})\\.\\.(\\d{1,18})}(.*)");

  static Optional<Range> parse(String pattern) {
    Matcher parts = FORM.matcher(pattern);
    if (!parts.matches()) {
      return Optional.empty();
    }
    String first = parts.group(2);
    String last = parts.group(3);
    boolean padded = first.matches("0\\d+") || last.matches("0\\d+");
    int width = padded ? Math.max(first.length(), last.length()) : 1;
    return Optional.of(
        new Range(
            parts.group(1), Long.parseLong(first), Long.parseLong(last), width, parts.group(4)));
  }

  /** Returns the beginning of an open range's names, or nothing for another pattern. */
  static Optional<String> prefixOfOpen(String pattern) {
    return Optional.of(pattern)
        .filter(p -> p.endsWith(OPEN))
        .map(p -> p.substring(0, p.length() - OPEN.length()));
  }

  String name(long number) {
    String digits = Long.toString(number);
    return prefix + "0".repeat(Math.max(width - digits.length(), 0)) + digits + suffix;
  }

  /** Returns the number in one of this range's names, or -1 for any other name. */
  long numberIn(String name) {
    int end = name.length() - suffix.length();
    String digits = end > prefix.length() ? name.substring(prefix.length(), end) : "";
    long number = digits.matches("\\d{1,18}") ? Long.parseLong(digits) : -1;
    return number >= first && number <= last && name(number).equals(name) ? number : -1;
  }
}
