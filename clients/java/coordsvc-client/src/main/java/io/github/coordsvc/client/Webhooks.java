package io.github.coordsvc.client;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Verifies the deliveries of one webhook. It is safe for concurrent use. */
public final class Webhooks {
  private static final Duration TOLERANCE = Duration.ofMinutes(5);

  /**
   * An event. The service's manual lists the keys of data for each type.
   *
   * @param id the same for each attempt, so deduplicate by it
   * @param data JSON as maps, lists, strings, booleans, BigDecimal and null
   */
  public record Delivery(String id, String type, Instant timestamp, Map<String, Object> data) {}

  private final SecretKeySpec key;

  /** Takes the secret as the service returned it: {@code whsec_} and base64. */
  public Webhooks(String secret) {
    try {
      key =
          new SecretKeySpec(
              Base64.getDecoder().decode(secret.strip().replaceFirst("^whsec_", "")), "HmacSHA256");
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("the secret is not whsec_ and base64");
    }
  }

  /**
   * Returns a delivery whose signature is right, and whose timestamp is within five minutes.
   *
   * @param body the raw bytes of the request, before any parsing
   * @param headers returns a header's value or null, such as {@code request::getHeader}
   * @throws VerificationException otherwise
   */
  public Delivery verify(byte[] body, UnaryOperator<String> headers) {
    String id = header(headers, "webhook-id");
    String stamp = header(headers, "webhook-timestamp");
    if (!stamp.matches("\\d{1,12}")
        || Math.abs(Instant.now().getEpochSecond() - Long.parseLong(stamp))
            > TOLERANCE.toSeconds()) {
      throw new VerificationException(
          "the timestamp is more than five minutes from this machine's clock");
    }
    byte[] expected = signature(id + "." + stamp + ".", body).getBytes(StandardCharsets.UTF_8);
    if (Stream.of(header(headers, "webhook-signature").split(" "))
        .noneMatch(
            given -> MessageDigest.isEqual(expected, given.getBytes(StandardCharsets.UTF_8)))) {
      throw new VerificationException(
          "no signature matches; check the secret, and that the body was not parsed");
    }
    Fields event = Fields.read(new String(body, StandardCharsets.UTF_8));
    if (!event.has("type") || !event.has("timestamp")) {
      throw new VerificationException(
          "the body is no event; register the webhook without a format");
    }
    Map<String, Object> data = new LinkedHashMap<>();
    Fields.of(event.all().get("data"))
        .all()
        .forEach((name, value) -> data.put(name.toString(), value));
    return new Delivery(id, event.text("type"), Instant.parse(event.text("timestamp")), data);
  }

  private static String header(UnaryOperator<String> headers, String name) {
    String value = headers.apply(name);
    if (value == null) {
      throw new VerificationException("the header " + name + " is missing");
    }
    return value;
  }

  private String signature(String prefix, byte[] body) {
    try {
      Mac mac = Mac.getInstance(key.getAlgorithm());
      mac.init(key);
      mac.update(prefix.getBytes(StandardCharsets.UTF_8));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every JVM has it
    }
  }
}
