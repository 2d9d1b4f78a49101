package io.github.coordsvc.client;

/** When a handler is interrupted, and which setting says so. That is "" if it gets no grace. */
record Deadline(double at, String setting) {
  static Deadline after(double start, double seconds, String name) {
    return new Deadline(start + seconds, name + " " + Time.text(seconds));
  }

  Deadline orEarlier(Deadline other) {
    return other.at < at ? other : this;
  }
}
