package io.github.coordsvc.spring;

import io.github.coordsvc.client.Worker;

/** A bean that changes the worker before it starts, such as to offer names that are computed. */
@FunctionalInterface
public interface WorkerCustomizer {
  /** Is called after the properties and the annotated methods were applied. */
  void customize(Worker.Builder worker);
}
