package io.github.coordsvc.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** What the service is told about a handler's exception. */
final class Reason {
  private static final int MAX_BYTES = 240;

  /** The classes that may stand between a thread and the handler. */
  private static final Pattern CALLERS =
      Pattern.compile("(java|jdk|sun|io\\.github\\.coordsvc\\.client|org\\.springframework)\\..*");

  private Reason() {}

  /** Returns the type, the message and the place. Only the message is shortened. */
  static String of(Throwable failure) {
    String place = place(Arrays.asList(failure.getStackTrace()));
    int room = MAX_BYTES - place.getBytes(StandardCharsets.UTF_8).length;
    return cut(String.valueOf(failure), room) + place;
  }

  /** Returns the metadata for the last notification of a program that has failed. */
  static Map<String, Object> describeFailure(Throwable failure) {
    return Map.of("stderr", of(failure).replaceAll("\\s+", " "));
  }

  /** Prefers the innermost frame from the handler's own packages to one of a library. */
  private static String place(List<StackTraceElement> frames) {
    String own =
        frames.stream()
            .map(StackTraceElement::getClassName)
            .filter(name -> !CALLERS.matcher(name).matches())
            .reduce((inner, outer) -> outer)
            .map(handler -> handler.replaceFirst("^([^.]+\\.[^.]+\\.).*", "$1"))
            .orElse("");
    return frames.stream()
        .filter(frame -> frame.getClassName().startsWith(own) && frame.getFileName() != null)
        .findFirst()
        .map(frame -> " (" + cut(frame.getFileName(), 60) + ":" + frame.getLineNumber() + ")")
        .orElse("");
  }

  private static String cut(String text, int most) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return new String(bytes, 0, Math.min(bytes.length, most), StandardCharsets.UTF_8);
  }
}
