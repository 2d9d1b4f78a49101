/* oxlint-disable no-await-in-loop */
import { setImmediate } from "node:timers/promises";
import { inspect } from "node:util";
import { AT_ONCE, type Checkpoint, GATHERED, ROUTINE } from "./checkpoint.js";
import { CheckpointReads } from "./checkpoint-reads.js";
import { reasonOf } from "./reason.js";
import { clock } from "./service.js";
import { LONGEST_TIMER, type Share, type Steps } from "./share.js";
import type { Slots } from "./slots.js";
import type { StepRecord } from "./step-record.js";

const RETRIES_IN_PLACE = 2;
const LONGEST_RETRY_WAIT = 30;
/** How often a step without a period sends successes that have changed nothing. */
const QUIET_SUCCESSES = 60;
/** So many steps in a row, each without progress and shorter than SPIN_TIME, get a warning. */
const SPINS_TO_WARN = 100;
const SPIN_TIME = 0.05;

/** What the shares of one handler have in common. */
interface Step {
  once: (share: Share) => unknown;
  every: number;
  timeout: number;
  warnedOfSpinning: boolean;
}

export async function runOnce(once: Step["once"], share: Share): Promise<void> {
  share.reads = new CheckpointReads(share.warn);
  try {
    const next = await once(share);
    if (next !== undefined && next !== null) share.save(next);
  } finally {
    share.reads = undefined;
  }
}

/** The steps of one share: when each runs, and what its result changes. */
export class StepLoop implements Steps {
  readonly #record: StepRecord;
  /** A step waits until #wakeAt, is then queued for a slot, and is then stepping. */
  #wakeAt = -Infinity;
  #queued = false;
  #stepping = false;
  /** The setting by which a stop has cancelled the running step. */
  #cancelledBy: string | undefined;
  #seenMoves = 0;
  #spins = 0;
  /** When a success was last put into the outbox. */
  #toldAt = -Infinity;
  /** The operator's request that the newest step answers. */
  #extra: number;

  constructor(
    private readonly step: Step,
    private readonly share: Share,
    private readonly checkpoint: Checkpoint,
    private readonly slots: Slots,
  ) {
    this.#record = checkpoint.step;
    this.#extra = checkpoint.step.extraDone;
  }

  async run(): Promise<void> {
    const { share } = this;
    this.#takeOver();
    share.ready();
    while (await this.#awaitTurn()) {
      const began = clock();
      const progress = this.#progress();
      try {
        await this.#inSlot();
      } catch (error) {
        if (!(await this.#retries(error))) throw error;
        share.warn(`the step of ${share.subscription} failed; retrying: ${inspect(error)}`);
        continue;
      }
      if (share.ended.aborted) return; // a step that was cut is no success, and has not used up its period
      this.#noteSuccess(began);
      this.#warnOfSpinning(progress === this.#progress() && clock() - began < SPIN_TIME);
    }
  }

  #progress(): string {
    return `${this.share.work?.position ?? 0} ${this.checkpoint.text}`;
  }

  /** The time of a first step is stored, so that restarts cannot put it off. */
  #takeOver(): void {
    const { share, checkpoint } = this;
    const { every, timeout } = this.step;
    const record = this.#record;
    record.takeOver(every, timeout, checkpoint.steppedAt);
    if (every > 0 && record.due === undefined) {
      record.due = clock() + (share.outbox?.firsts.delay(every, checkpoint.steppedAt) ?? 0);
      checkpoint.beginPeriod(record.due - every);
    }
    this.#wakeAt = record.due ?? clock();
    record.place = this.#wakeAt;
    share.steps = this;
    share.unproved = record.errors > 0 || this.#wakeAt <= clock();
    share.countReport();
    checkpoint.tell();
  }

  #isEarly(): boolean {
    return clock() < this.#wakeAt && this.#record.extraAsked === this.#extra;
  }

  /** Waits until a step is due or an operator asks for one, and takes a slot for it. */
  async #awaitTurn(): Promise<boolean> {
    await setImmediate();
    while (this.#isEarly() && !this.share.stopping) await this.#doze();
    this.#wakeAt = Math.min(this.#wakeAt, clock());
    this.#queued = true;
    const goesOn = !this.share.stopping && (await this.slots.take(this.share.asked));
    this.#queued = false;
    return goesOn;
  }

  #doze(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(
        resolve,
        Math.ceil(Math.min(Math.max(sharedWait(this.#wakeAt), 0), LONGEST_TIMER) * 1000),
      );
      this.#record.wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  waitsInOrder(): boolean {
    if (!this.#queued) return this.#isEarly();
    const moved = this.#seenMoves !== this.slots.moves;
    this.#seenMoves = this.slots.moves;
    return moved && (!this.step.every || clock() < this.#wakeAt + this.step.every);
  }

  noteProgress(): void {
    if (this.#stepping) this.slots.moves++;
  }

  noteStop(deadline: number): void {
    if (!this.#stepping) return;
    this.#record.stopBy = deadline;
    this.checkpoint.tell(AT_ONCE);
  }

  noteCut(setting: string): void {
    if (!this.#stepping) return;
    this.#cancelledBy = setting;
    this.noteStop(clock());
  }

  #reportCut(): void {
    this.share.warn(`the step of ${this.share.subscription} was cut by ${this.#cancelledBy}, and will be repeated`);
    this.#record.cutBy = this.#cancelledBy;
    this.checkpoint.tell(AT_ONCE);
  }

  async #inSlot(): Promise<void> {
    this.#extra = this.#record.extraAsked;
    this.#stepping = true;
    this.share.chosenWait = undefined;
    this.share.countReport();
    const before = this.checkpoint.text;
    let hasResult = false; // a step that ignores its signal may still return a new checkpoint
    try {
      await (this.step.timeout ? this.#withTimeout() : runOnce(this.step.once, this.share));
      hasResult = this.checkpoint.text !== before;
    } finally {
      this.#stepping = false;
      if (this.#cancelledBy && !hasResult) this.#reportCut();
      this.slots.release();
    }
  }

  /** Gives the share signals of its own for one step. */
  async #withTimeout(): Promise<void> {
    const { share, step } = this;
    const limit = new AbortController();
    const end = (): void => limit.abort(share.ended.reason);
    const waking = new AbortController();
    const wake = (): void => waking.abort();
    const expire = (): void => limit.abort(new Error(`the step has timed out after ${step.timeout} s`));
    const timer = setTimeout(expire, step.timeout * 1000);
    share.ended.addEventListener("abort", end);
    share.asked.addEventListener("abort", wake);
    limit.signal.addEventListener("abort", wake);
    Object.assign(share, { signal: limit.signal, wakes: waking.signal });
    try {
      await runOnce(step.once, share);
    } finally {
      clearTimeout(timer);
      share.ended.removeEventListener("abort", end);
      share.asked.removeEventListener("abort", wake);
      Object.assign(share, { signal: share.ended, wakes: share.asked });
      if (!share.ended.aborted) limit.signal.throwIfAborted();
    }
  }

  #noteSuccess(began: number): void {
    const record = this.#record;
    const chosen = this.share.chosenWait;
    const now = clock();
    const pressing = record.errors > 0 || this.#extra > record.extraDone;
    const awaited = pressing || !record.success || chosen !== undefined;
    record.success = { count: (record.success?.count ?? 0) + 1, at: now, took: now - began };
    record.errors = 0;
    record.extraDone = this.#extra;
    // An operator's extra step leaves the schedule alone.
    if (began >= (record.due ?? began)) {
      record.due = record.nextPlace(began);
      if (record.every) this.checkpoint.beginPeriod(began);
    }
    if (chosen !== undefined) record.due = now + chosen;
    this.#wakeAt = record.due ?? now;
    this.share.unproved = false;
    if (record.every || awaited || now >= this.#toldAt + QUIET_SUCCESSES) {
      this.#toldAt = now;
      this.checkpoint.tell(pressing ? GATHERED : ROUTINE);
    }
  }

  #warnOfSpinning(idle: boolean): void {
    this.#spins = idle && this.#record.due === undefined ? this.#spins + 1 : 0;
    if (this.#spins !== SPINS_TO_WARN || this.step.warnedOfSpinning) return;
    this.step.warnedOfSpinning = true;
    const advice = "set `every`, or call `share.nextIn`";
    this.share.warn(`the step of ${this.share.subscription} repeats without a pause or progress; ${advice}`);
  }

  /**
   * Whether a failed step is tried again in place. Only the service can start another run, so a run fails only once the
   * service has confirmed the count.
   */
  async #retries(error: unknown): Promise<boolean> {
    const { share, checkpoint } = this;
    if (!share.outbox || share.ended.aborted) return false;
    this.#noteError(reasonOf(error));
    if (share.stopping) return false;
    if (this.#record.errors <= RETRIES_IN_PLACE) return true;
    let pause = 0.02;
    while (checkpoint.unsettled && clock() < this.#wakeAt && (await share.sleep(pause))) {
      pause = Math.min(2 * pause, 0.5);
    }
    return checkpoint.unsettled;
  }

  #noteError(reason: string): void {
    const record = this.#record;
    const chosen = this.share.chosenWait ?? 0;
    const now = clock();
    const wait = Math.min(2 ** record.errors, LONGEST_RETRY_WAIT) * (1 - Math.random() / 4);
    record.failure = { count: (record.failure?.count ?? 0) + 1, at: now, reason };
    record.errors++;
    if (chosen > wait) record.due = now + chosen;
    this.#wakeAt = now + Math.max(wait, chosen);
    this.checkpoint.tell();
  }
}

/** Ends a long wait at the next tenth of a second. Waking the process costs more than most steps. */
function sharedWait(until: number): number {
  const longWait = 5;
  const now = clock();
  return (until - now < longWait ? until : Math.ceil(until * 10) / 10) - now;
}
