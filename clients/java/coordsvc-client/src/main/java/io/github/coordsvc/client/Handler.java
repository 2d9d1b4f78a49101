package io.github.coordsvc.client;

/** The work of one subscription, or of one term of leadership. */
@FunctionalInterface
public interface Handler {
  /**
   * Works until its thread is interrupted, or {@link Share#isHeld} is false. The next owner waits
   * until it has returned or thrown.
   */
  void run(Share share) throws Exception;
}
