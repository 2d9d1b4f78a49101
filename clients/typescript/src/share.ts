import { setImmediate, setTimeout } from "node:timers/promises";
import { Checkpoint } from "./checkpoint.js";
import type { CheckpointReads } from "./checkpoint-reads.js";
import { decode, encode } from "./checkpoint-value.js";
import { CoordsvcError, Lost } from "./errors.js";
import type { Outbox } from "./outbox.js";
import { Slots } from "./slots.js";

/** Why a handler must stop, and by when. */
export interface Stop {
  /**
   * "moved", "drained", "paused", "removed", "restarted" or "failed"; more may be added. It is "lost" if another worker
   * may run the subscription already.
   */
  reason: string;
  /** When `share.signal` is aborted. */
  deadline: Date;
  /** Why the worker leaves, such as "graceful". Only with the reason "drained". */
  intent?: string | undefined;
}

/** A longer timer of Node fires at once. */
export const LONGEST_TIMER = 2_000_000;

/** What the worker needs of a handler that is a step. */
export interface Steps {
  /** Whether the step is not due, or stands in a queue that has moved since the last call, for one period at most. */
  waitsInOrder(): boolean;
  noteProgress(): void;
  noteStop(deadline: number): void;
  noteCut(setting: string): void;
}

/** A subscription that this process owns, or a term of leadership. Tests of a handler can create one. */
export class Share {
  /** @internal */
  work: { position?: number; reports?: number; behind_seconds?: number; load?: number } | undefined;
  /** @internal It is 0 while the share is being prepared. */
  granted: number;
  /** @internal */
  awaited = false;
  #decide = (): void => {};
  #decided = Promise.resolve();
  /** @internal */
  starting = false;
  #owned = true;
  #onChange = (): void => {};
  /** @internal */
  valid = (): boolean => true;
  readonly #ending = new AbortController();
  /** @internal Aborted when the handler must stop at once. */
  readonly ended: AbortSignal = this.#ending.signal;
  /** Aborted when the handler must stop at once, or a step times out. With `grace`, `stopping` comes first. */
  readonly signal: AbortSignal = this.#ending.signal;
  readonly #asking = new AbortController();
  /** @internal Aborted when `stopping` is set. */
  readonly asked: AbortSignal = this.#asking.signal;
  /** @internal Ends `sleep`. */
  wakes: AbortSignal = this.asked;
  #stop: Stop | undefined;
  /** @internal Undefined without a worker. */
  outbox: Outbox | undefined;
  /** @internal */
  kept: Checkpoint | undefined;
  /** @internal */
  whyNotKept = "coordsvc granted the subscription without its checkpoint";
  /** @internal The worker's. */
  slots = new Slots();
  /** @internal */
  steps: Steps | undefined;
  /** @internal Undefined outside a step. */
  reads: CheckpointReads | undefined;
  /** @internal What the running step has passed to `nextIn`. */
  chosenWait: number | undefined;
  /** @internal The step that was due at the start has not succeeded yet. */
  unproved = false;
  /** @internal */
  warn: (message: string) => void = console.warn;

  /**
   * @param subscription its name, or the election's
   * @param token the fencing token. Store it before you read the subscription's position, and send it with each write.
   * @param index its number in a range, such as 3 for invoices-3 of "invoices-{0..15}"
   * @param config the JSON value that was added with its member. A new one restarts the handler.
   * @param checkpoint what an earlier owner has saved
   */
  constructor(
    readonly subscription: string,
    token: number,
    readonly index?: number,
    readonly config?: unknown,
    checkpoint?: unknown,
  ) {
    this.kept = new Checkpoint(token, encode(checkpoint, "null", this.warn));
    this.granted = token;
  }

  /** The fencing token. A staged share throws before `own`. */
  get token(): number {
    if (!this.#owned) throw new TypeError("a staged share has no token yet; call `await share.own()` first");
    return this.granted;
  }

  /**
   * Says that the handler has loaded what it can, and resolves to the token once the previous owner has stopped. That
   * owner may have written meanwhile, so read the subscription's position only afterwards. Before `own`, a staged
   * handler must not write. Rejects with Lost if the handler must stop.
   */
  async own(): Promise<number> {
    this.awaited = true;
    if (!this.#owned) this.#onChange();
    await this.#decided;
    this.check();
    this.#owned = true;
    return this.granted;
  }

  /** Ends the start of a staged handler: the subscription counts as served from now on. */
  ready(): void {
    if (!this.#owned) throw new TypeError("this share is not owned yet; call `await share.own()` before `ready`");
    if (!this.starting) return;
    this.starting = false;
    this.#onChange();
  }

  /** @internal */
  attach(onChange: () => void, warn: (message: string) => void): void {
    this.#onChange = onChange;
    this.warn = warn;
  }

  /** @internal */
  stage(): void {
    this.#owned = false;
    this.starting = true;
    if (this.granted === 0) this.#decided = new Promise((resolve) => (this.#decide = resolve));
  }

  /** @internal */
  grant(token: number): void {
    this.granted = token;
    this.#decide();
  }

  /** Throw Lost if the handler must stop. It reads the clock, so it is right even after a blocked event loop. */
  check(): void {
    if (!this.valid()) this.end();
    this.signal.throwIfAborted();
  }

  /** Why the handler must stop, and by when; or undefined. Until that deadline it may finish what it has begun. */
  get stopping(): Stop | undefined {
    if (!this.valid()) this.end();
    return this.#stop;
  }

  /** Waits, and resolves to whether the handler may go on. It resolves to false at `stopping`, or at a timeout. */
  async sleep(seconds: number): Promise<boolean> {
    if (!(seconds > 0)) await setImmediate();
    const signal = this.wakes;
    for (let left = seconds; left > 0 && !signal.aborted; left -= LONGEST_TIMER) {
      const timer = setTimeout(Math.min(left, LONGEST_TIMER) * 1000, undefined, { signal });
      await timer.catch(() => {}); // oxlint-disable-line no-await-in-loop
    }
    return !this.stopping && !signal.aborted;
  }

  /**
   * The JSON value that this or an earlier owner saved last, or undefined. A staged share has it after `own`. Each
   * read returns a copy, which a step may change and return. Once a step has changed a copy, its further reads have that
   * change too. Throws a RangeError instead of rounding a whole number.
   */
  get checkpoint(): unknown {
    const { text } = this.ownCheckpoint();
    return this.reads ? this.reads.read(text) : decode(text);
  }

  /**
   * Replaces the checkpoint with up to 1 KiB of JSON, and returns at once. The next heartbeat carries the newest value,
   * and a stop waits for it. So only a crash makes the next owner repeat work. Throws a RangeError for a larger value.
   */
  save(value: unknown): void {
    const checkpoint = this.ownCheckpoint();
    checkpoint.save(encode(this.reads ? this.reads.toSave(value) : value, checkpoint.text, this.warn));
    this.reads &&= this.reads.afterSave(value);
    if (this.steps) this.countReport();
  }

  /** @internal See StepShare. */
  nextIn(seconds: number): void {
    if (!Number.isFinite(seconds)) throw new RangeError(`nextIn is ${seconds}; give a number of seconds`);
    const year = 366 * 86400;
    if (seconds > year) {
      this.warn(`the next step of ${this.subscription} is over a year away; nextIn takes a delay, not a time`);
    }
    this.chosenWait = Math.max(seconds, 0);
  }

  /** Resolves when the service has stored what was saved. It waits through an outage. Rejects with Lost. */
  async flush(): Promise<void> {
    await this.ownCheckpoint().flush(this.signal);
  }

  /** @internal */
  ownCheckpoint(): Checkpoint {
    if (!this.#owned) throw new TypeError("a staged share has no checkpoint yet; call `await share.own()` first");
    if (!this.kept) throw new CoordsvcError(this.whyNotKept);
    return this.kept;
  }

  /** @internal */
  get owned(): boolean {
    return this.#owned;
  }

  /** @internal */
  ask(stop: Stop): void {
    this.#stop = stop;
    this.#asking.abort();
    this.kept?.step.wake();
  }

  /** @internal */
  countReport(): void {
    const work = (this.work ??= {});
    work.reports = (work.reports ?? 0) + 1;
    this.steps?.noteProgress();
  }

  /** @internal The service finds a stall by a count of reports that stands still. A known step that waits needs none. */
  describeWork(): object | undefined {
    if (!this.steps?.waitsInOrder()) return this.work;
    this.countReport();
    const { position, load } = this.work ?? {};
    if (!this.kept?.stored || position !== undefined) return this.work;
    return load === undefined ? undefined : { load };
  }

  /**
   * Count handled messages. `behind` is the age in seconds of the oldest one that is not handled, 0 for none.
   * After `own`, it implies `ready`.
   */
  progress(n = 1, behind?: number): void {
    this.countReport();
    const work = (this.work ??= {});
    work.position = Math.min(Math.max((work.position ?? 0) + (Math.trunc(n) || 0), 0), Number.MAX_SAFE_INTEGER);
    if (behind !== undefined) work.behind_seconds = Math.min(Math.max(behind || 0, 0), 1e9);
    if (this.#owned) this.ready();
  }

  /**
   * Says what the subscription costs now, such as its events a second, in a unit that the whole group shares. The
   * service then balances the workers' loads instead of their counts. The value holds until the next call. NaN and
   * infinities are ignored.
   */
  load(load: number): void {
    if (typeof load !== "number") throw new TypeError(`load is a ${typeof load}; give a number`);
    if (Number.isFinite(load)) (this.work ??= {}).load = Math.min(Math.max(load, 0), 1e15);
  }

  /** @internal */
  end(): void {
    this.ask(this.#stop ?? { reason: "lost", deadline: new Date() });
    this.#ending.abort(new Lost(`${this.subscription} has ended for this process (token ${this.granted})`));
    this.#decide();
  }
}

/** The share that a step gets. */
export interface StepShare extends Share {
  /**
   * Chooses when the next step begins, counted from the end of this one. That holds also across owners, and if this
   * step fails. Use 0 for a backlog.
   */
  nextIn(seconds: number): void;
}

/** Works until `share.stopping` is set or `share.signal` is aborted, and settles when it has stopped. */
export type Handler = (share: Share) => Promise<unknown>;

/** Whether a handler's error only says that it was stopped. */
export const isStop = (error: unknown, depth = 8): boolean =>
  error instanceof Lost ||
  (error instanceof Error && (error.name === "AbortError" || (depth > 0 && isStop(error.cause, depth - 1))));
