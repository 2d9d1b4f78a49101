package io.github.coordsvc.client;

/** A delivery is not signed with the secret, or is too old. Answer it with 400. */
public final class VerificationException extends CoordsvcException {
  private static final long serialVersionUID = 1;

  VerificationException(String message) {
    super(message);
  }
}
