import type { GrantedStep } from "./member.js";
import { clock } from "./service.js";

/** A worker runs FIRSTS_AT_ONCE first steps at once, and then one in each FIRSTS_EVERY. */
const FIRSTS_AT_ONCE = 10;
const FIRSTS_EVERY = 60;

/** Lets a new subscription start at once, and keeps thousands from doing so. */
export class FirstSteps {
  #spentUntil = -Infinity;

  /** It never passes the time that a subscription had before its checkpoint was replaced. */
  delay(every: number, steppedAt: number | undefined): number {
    const now = clock();
    const spent = Math.max(this.#spentUntil - now, 0) + FIRSTS_EVERY;
    if (spent > FIRSTS_AT_ONCE * FIRSTS_EVERY) return Math.random() * Math.max((steppedAt ?? now) + every - now, 0);
    this.#spentUntil = now + spent;
    return 0;
  }
}

/** The schedule and the results of one grant's steps. It travels with the checkpoint. */
export class StepRecord {
  #inherited = false;
  begun = false;
  every = 0;
  timeout = 0;
  /** It moves on only with a success, or with `nextIn`. */
  due: number | undefined;
  /** The next due time by the period alone. */
  place = 0;
  /** The failed steps in a row, also of earlier owners. */
  errors = 0;
  success: { count: number; at: number; took: number } | undefined;
  failure: { count: number; at: number; reason: string } | undefined;
  /** An operator waits for a step while extraAsked is above extraDone. */
  extraAsked = 0;
  extraDone = 0;
  wake = (): void => {};
  /** When a stop will cut the running step, and the setting, once it has. */
  stopBy: number | undefined;
  cutBy: string | undefined;

  inherit(granted: GrantedStep): void {
    this.#inherited = true;
    this.every = granted.every_seconds;
    this.errors = granted.errors;
    if (granted.due_in_seconds !== undefined) this.due = clock() + granted.due_in_seconds;
  }

  askForExtra(number: number): void {
    if (number <= this.extraAsked) return;
    this.extraAsked = number;
    this.wake();
  }

  /** Continues the schedule of earlier owners. It leaves `due` undefined if a periodic step is a first one. */
  takeOver(every: number, timeout: number, steppedAt: number | undefined): void {
    const samePeriod = Math.abs(this.every - every) < 0.001;
    if (!((this.#inherited || this.begun) && (samePeriod || this.due === undefined))) {
      this.due = every && steppedAt !== undefined ? steppedAt + every : undefined;
    }
    this.begun = true;
    this.every = every;
    this.timeout = timeout;
    this.stopBy = undefined;
  }

  /** Moves a place that a step has used to the one nearest to a period after its start, and returns it. */
  nextPlace(began: number): number | undefined {
    if (!this.every) return undefined;
    if (began >= this.place) this.place += (Math.round((began - this.place) / this.every) + 1) * this.every;
    return this.place;
  }

  report(): object {
    const { success, failure } = this;
    const now = clock();
    return {
      every_seconds: this.every || undefined,
      timeout_seconds: this.timeout || undefined,
      due_in_seconds: this.due === undefined ? undefined : this.due - now,
      succeeded: success?.count,
      success_age_seconds: success && now - success.at,
      duration_seconds: success?.took,
      failed: failure?.count,
      error: failure?.reason,
      error_age_seconds: failure && now - failure.at,
      errors: this.errors || undefined,
      extra_step: this.extraDone || undefined,
      stop_in_seconds: this.stopBy === undefined ? undefined : this.stopBy - now,
      cut_by: this.cutBy,
    };
  }
}
