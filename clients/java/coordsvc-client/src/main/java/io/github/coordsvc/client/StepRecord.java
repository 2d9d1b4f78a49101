package io.github.coordsvc.client;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The schedule and the results of one grant's steps. It travels with the checkpoint. */
final class StepRecord {
  private boolean inherited;
  private boolean begun;
  private double every;
  private double timeout;

  /** Moves on only with a success, or with {@link Share#nextIn}. It is LONG_AGO for none. */
  private double due = Time.LONG_AGO;

  /** The next due time by the period alone. */
  private double place;

  private long succeeded;
  private double succeededAt;
  private double took;
  private long failed;
  private String error;
  private double errorAt;

  /** The failed steps in a row, also of earlier owners. */
  private long errors;

  /** The newest of an operator's requests that has arrived, has begun, and has succeeded. */
  private long extraAsked;

  private long extraBegun;
  private long extraDone;
  private CompletableFuture<Void> extraWanted = new CompletableFuture<>();

  /** When a stop will cut the running step, and the setting, once it has. */
  private double stopBy = Time.NEVER;

  private String cutBy = "";

  synchronized void inherit(Fields granted) {
    inherited = granted.has("every_seconds");
    every = granted.number("every_seconds", 0);
    errors = granted.integer("errors");
    due = Time.now() + granted.number("due_in_seconds", Time.LONG_AGO);
  }

  /** Continues the schedule of earlier owners. Returns whether a periodic step is a first one. */
  synchronized boolean takeOver(double period, double limit, double steppedAt, FirstSteps firsts) {
    boolean holds = Math.abs(every - period) < 0.001 || due == Time.LONG_AGO;
    if (!(holds && (inherited || begun))) {
      due = period > 0 ? steppedAt + period : Time.LONG_AGO;
    }
    begun = true;
    every = period;
    timeout = limit;
    stopBy = Time.NEVER;
    boolean first = every > 0 && due == Time.LONG_AGO;
    if (first) {
      due = Time.now() + firsts.delay(every, steppedAt);
    }
    place = due;
    if (extraAsked > extraDone) {
      extraWanted.complete(null);
    }
    return first;
  }

  synchronized boolean hasBegun() {
    return begun;
  }

  synchronized double due() {
    return due;
  }

  synchronized void chooseDue(double time) {
    due = time;
  }

  synchronized long errors() {
    return errors;
  }

  synchronized void askForExtra(long number) {
    if (number > extraAsked) {
      extraAsked = number;
      extraWanted.complete(null);
    }
  }

  /** Is done while an operator waits for a step that has not begun. */
  synchronized CompletableFuture<Void> extraWanted() {
    return extraWanted;
  }

  synchronized void noteStart() {
    extraBegun = extraAsked;
    extraWanted = new CompletableFuture<>();
  }

  /** Returns whether the service waits for the next success. */
  synchronized boolean isAwaited() {
    return succeeded == 0 || isPressing();
  }

  synchronized boolean isPressing() {
    return errors > 0 || extraBegun > extraDone;
  }

  /**
   * Returns whether the step has begun a period, which an operator's extra step does not. The next
   * is due at the subscription's place that is nearest to one period later.
   */
  synchronized boolean noteSuccess(double began) {
    succeeded++;
    succeededAt = Time.now();
    took = succeededAt - began;
    errors = 0;
    extraDone = extraBegun;
    if (began < due) {
      return false;
    }
    if (every > 0 && began >= place) {
      place += (Math.rint((began - place) / every) + 1) * every;
    }
    due = every > 0 ? place : Time.LONG_AGO;
    return every > 0;
  }

  synchronized void noteError(String reason) {
    failed++;
    errors++;
    error = reason;
    errorAt = Time.now();
  }

  synchronized void noteStop(double deadline) {
    stopBy = deadline;
  }

  synchronized void noteCut(String setting) {
    cutBy = setting;
  }

  synchronized Map<String, Object> report() {
    Map<String, Object> report = new LinkedHashMap<>();
    report.put("every_seconds", every);
    report.put("timeout_seconds", timeout);
    report.put("errors", errors);
    report.put("extra_step", extraDone);
    report.values().removeIf(value -> ((Number) value).doubleValue() == 0);
    double now = Time.now();
    if (due != Time.LONG_AGO) {
      report.put("due_in_seconds", due - now);
    }
    if (stopBy != Time.NEVER) {
      report.put("stop_in_seconds", stopBy - now);
      report.put("cut_by", cutBy);
    }
    if (succeeded > 0) {
      report.put("succeeded", succeeded);
      report.put("success_age_seconds", now - succeededAt);
      report.put("duration_seconds", took);
    }
    if (failed > 0) {
      report.put("failed", failed);
      report.put("error", error);
      report.put("error_age_seconds", now - errorAt);
    }
    return report;
  }
}
