package io.github.coordsvc.client;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the steps that run at a time. moves counts their signs of progress. */
record Slots(Semaphore free, AtomicLong moves) {
  Slots(int most) {
    this(new Semaphore(most, true), new AtomicLong());
  }
}
