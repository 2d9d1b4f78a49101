package io.github.coordsvc.client;

/** No replica answered, or only with 5xx, 429 or a proxy's page. Heartbeats retry instead. */
public final class UnreachableException extends CoordsvcException {
  private static final long serialVersionUID = 1;

  /** The seconds of a 429's Retry-After; otherwise 0. */
  final double retryAfter;

  UnreachableException(String message, double retryAfter) {
    super(message);
    this.retryAfter = retryAfter;
  }
}
