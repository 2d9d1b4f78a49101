package io.github.coordsvc.client;

/** The service refused a request, such as for a wrong token or name. */
public final class RefusedException extends CoordsvcException {
  private static final long serialVersionUID = 1;

  private final int status;
  private final String type;
  final String detail;

  RefusedException(int status, String type, String detail) {
    super(status + " " + type + ": " + detail);
    this.status = status;
    this.type = type;
    this.detail = detail;
  }

  /** Returns the HTTP status. */
  public int status() {
    return status;
  }

  /** Returns the kind of problem, such as {@code unauthenticated}. */
  public String type() {
    return type;
  }
}
