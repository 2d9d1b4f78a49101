import { listOf, Member, type MemberOptions, type Reply } from "./member.js";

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

  constructor(private readonly options: WorkerOptions) {
    super(options);
    this.serves = listOf(options.serves ?? []);
  }

  override leave(intent?: string): void {
    super.leave(intent);
    this.draining.abort();
  }

  finish(failed: boolean): void {
    this.abrupt ||= !this.draining.signal.aborted;
    this.leave();
    this.#finished = true;
    if (failed) this.intent = "health_failure";
  }

  protected describe() {
    const counted = this.messages.succeeded + this.messages.failed > 0 ? { messages: { ...this.messages } } : {};
    return { subscriptions: this.serves, pending: this.draining.signal.aborted ? this.serves : [], ...counted };
  }

  protected apply({ lost = [] }: Reply): void {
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

/** Reports a program that chooses its work itself. It handles no signals, and keeps the process alive until `close`. */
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
    await Promise.race([worker.#left, new Promise<void>((resolve) => (worker.#member.onFirst = resolve))]);
    worker.#member.awaited = false;
    return worker;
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
    this.#member.finish(failed);
    await this.#left;
  }
}
