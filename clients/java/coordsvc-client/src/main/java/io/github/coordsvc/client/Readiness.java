package io.github.coordsvc.client;

import java.util.function.Consumer;

/** A worker is ready once a heartbeat was answered, unless its version is failing. */
final class Readiness {
  /**
   * A poison message that arrives long after a rollout must not take all workers out of service.
   */
  private static final double READY_FOR_GOOD = 600;

  private final Consumer<Boolean> onChange;
  private volatile double since = Time.NEVER;

  Readiness(Consumer<Boolean> onChange) {
    this.onChange = onChange;
  }

  boolean isReady() {
    return since != Time.NEVER;
  }

  void note(boolean versionFailing) {
    if (!isReady() && !versionFailing) {
      since = Time.now();
      onChange.accept(true);
    } else if (isReady() && versionFailing && Time.now() < since + READY_FOR_GOOD) {
      since = Time.NEVER;
      Background.warn("this version is failing, so the worker is not ready");
      onChange.accept(false);
    }
  }
}
