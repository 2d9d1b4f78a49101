import { setTimeout as sleep } from "node:timers/promises";
import { type Identity, listOf, Member, type MemberOptions, type Reply } from "./member.js";
import type { Failure } from "./reason.js";
import { clock } from "./service.js";

/** How long a start waits for replicas that run, but have no leader. */
const LEADER_WITHIN = 10;

export interface WorkerOptions extends MemberOptions {
  /** What the program serves. */
  serves?: string | Iterable<string>;
  /** Called when another process has taken a subscription over. Stop it, and remove it from `serves`. */
  onLost?: (subscription: string) => void;
}

export class Reporting extends Member {
  serves: string[];
  readonly messages = { succeeded: 0, failed: 0 };
  #finished = false;
  readonly draining = new AbortController();
  #lost = new Set<string>();
  #mayHaveReplacement = true;

  constructor(
    private readonly options: WorkerOptions,
    identity?: Identity,
  ) {
    super(options, identity);
    this.serves = listOf(options.serves ?? []);
  }

  override leave(intent?: string): void {
    super.leave(intent);
    this.draining.abort();
  }

  finish(failure: Failure | undefined): void {
    this.abrupt ||= !this.draining.signal.aborted;
    this.leave();
    this.#finished = true;
    if (failure) [this.intent, this.metadata] = ["health_failure", failure];
  }

  /** An outage of the service must not keep the work from starting, so each wait has an end. */
  async awaitReplacements(): Promise<void> {
    const { logger } = this.service;
    const lacksLeader = !Number.isFinite(this.answeredAt) && (await this.service.isAlive());
    let giveUp = clock() + (lacksLeader ? LEADER_WITHIN : 0);
    let logged = false;
    while (this.#mayHaveReplacement && !this.draining.signal.aborted) {
      if (Number.isFinite(this.answeredAt)) {
        giveUp = this.answeredAt + this.timeout + this.drain;
        if (!logged) logger.warn("waiting for a replacement to hand the work back");
        logged = true;
      }
      if (clock() >= giveUp)
        return logger.warn("starting without a response from coordsvc; a replacement may still run the same work");
      await sleep(50);
    }
  }

  protected describe() {
    const counted = this.messages.succeeded + this.messages.failed > 0 ? { messages: { ...this.messages } } : {};
    return { subscriptions: this.serves, pending: this.draining.signal.aborted ? this.serves : [], ...counted };
  }

  protected apply({ lost = [], awaits_replacement = false }: Reply): void {
    this.#mayHaveReplacement = awaits_replacement;
    for (const { subscription, holder } of lost.filter((loss) => !this.#lost.has(loss.subscription))) {
      this.service.logger.warn(`${holder} has taken ${subscription} over; stop serving it`);
      setImmediate(() => this.options.onLost?.(subscription)); // after Worker.start has returned
    }
    this.#lost = new Set(lost.map((loss) => loss.subscription));
  }

  protected idle(): boolean {
    return this.#finished;
  }
}

/**
 * Reports a program that chooses its work itself. `watch` passes one to its work, and suits most programs. One from
 * `start` handles no signals, and keeps the process alive until `close`.
 */
export class Worker {
  readonly #member: Reporting;
  readonly #left: Promise<void>;

  private constructor(options: WorkerOptions) {
    this.#member = new Reporting(options);
    this.#left = this.#member.start();
  }

  /** Begins the heartbeats, and waits for the first. Rejects with Refused, but goes on if the service is unavailable. */
  static async start(options: WorkerOptions = {}): Promise<Worker> {
    const worker = new Worker(options);
    await worker.awaitFirstHeartbeat();
    return worker;
  }

  /** @internal */
  static begin(options: WorkerOptions): Worker {
    return new Worker(options);
  }

  /** @internal */
  async awaitFirstHeartbeat(): Promise<void> {
    await Promise.race([this.#left, new Promise<void>((resolve) => (this.#member.onFirst = resolve))]);
    this.#member.awaited = false;
  }

  /** @internal */
  awaitReplacements(): Promise<void> {
    return this.#member.awaitReplacements();
  }

  /** What the program serves. Assign to it, and a heartbeat reports it at once. */
  get serves(): readonly string[] {
    return this.#member.serves;
  }

  set serves(names: Iterable<string>) {
    this.#member.serves = listOf(names);
    this.#member.hurry();
  }

  /** Aborted after `drain`, or when an operator asks for one. Finish the work and call `close` then. */
  get draining(): AbortSignal {
    return this.#member.draining.signal;
  }

  /** Counts a message that has succeeded, or was given up. Don't count a retry. */
  countMessage({ failed = false } = {}): void {
    this.#member.messages[failed ? "failed" : "succeeded"]++;
  }

  /** Announces that the program is leaving. */
  drain(): void {
    this.#member.leave();
  }

  /** Reports that the work has stopped, or has failed. In an outage it waits for a second, or until 8 s after `drain`. */
  async close({ failed = false } = {}): Promise<void> {
    await this.finish(failed ? {} : undefined);
  }

  /** @internal */
  lastNotification(failure: Failure | undefined): object {
    this.#member.finish(failure);
    return this.#member.notification();
  }

  /** @internal */
  async finish(failure: Failure | undefined): Promise<void> {
    this.#member.finish(failure);
    await this.#left;
  }
}
