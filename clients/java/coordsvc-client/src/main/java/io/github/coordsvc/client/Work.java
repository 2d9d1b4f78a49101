package io.github.coordsvc.client;

import java.util.List;
import java.util.Map;

/** What a process runs, as its heartbeats need it. Only the {@link Loop} calls these methods. */
interface Work {
  /** Adds the keys of a heartbeat that say what runs. */
  void describe(Map<String, Object> heartbeat);

  /** Returns the subscriptions that are being served. */
  List<String> serving();

  void apply(Fields reply);

  /** Takes the answer to a heartbeat that had checkpoints. */
  default void settle(Fields reply) {}

  /** Does what is due, and returns the next deadline. */
  double advance(double now);

  /** Returns whether all work has stopped. */
  boolean isIdle();

  /** Returns whether the process runs nothing that the service gave to it. */
  boolean isVacated();
}
