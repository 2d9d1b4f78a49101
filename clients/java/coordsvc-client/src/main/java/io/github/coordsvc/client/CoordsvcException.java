package io.github.coordsvc.client;

/** The base of this package's exceptions. */
public class CoordsvcException extends RuntimeException {
  private static final long serialVersionUID = 1;

  CoordsvcException(String message) {
    super(message);
  }
}
