package io.github.coordsvc.client;

/** The subscription or the leadership has ended here. A handler may let it propagate. */
public final class LostException extends CoordsvcException {
  private static final long serialVersionUID = 1;

  LostException(String message) {
    super(message);
  }
}
