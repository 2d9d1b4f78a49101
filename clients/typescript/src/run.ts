import { type Grant, listOf, Member, type MemberOptions, type Reply } from "./member.js";
import { reasonOf } from "./reason.js";
import { clock } from "./service.js";
import { type Handler, isStop, Share } from "./share.js";

export interface RunOptions extends MemberOptions {
  /** The most subscriptions that this process takes. */
  capacity?: number;
  /** Those that begin the drain. Default: SIGTERM and SIGINT. */
  signals?: readonly NodeJS.Signals[];
  /** Begins the drain too. */
  signal?: AbortSignal;
  /**
   * For handlers that are slow to start. Each loads its state, calls `share.own` for its token, and `share.ready` when
   * it works. In a planned move, it loads while the previous owner still serves.
   */
  staged?: boolean;
  /**
   * Called when the worker's readiness changes. It is ready once a heartbeat was answered, unless its version is
   * failing. After ten minutes it stays ready. Serve that as the readiness probe.
   */
  onReady?: (ready: boolean) => void;
}

/**
 * Calls `work(share)` for each subscription that the service gives to this process, until SIGTERM or SIGINT.
 *
 * Start the program as often as you like: each name has one owner at a time. The next owner waits until `work` has
 * settled. If it settles before `share.signal` is aborted, the service tries again after a growing wait.
 * Rejects with Refused if the service refuses the first heartbeat. While the service is unavailable, it waits and retries.
 *
 * @param names what this process can serve: names, ranges such as "invoices-{0..15}", or open ranges such as
 *   "tenant-{..}", which offer the members that `add` and `sync` declare
 */
export async function run(work: Handler, names: string | Iterable<string>, options: RunOptions = {}): Promise<void> {
  if (typeof work !== "function") throw new TypeError("work is not a function; give it without calling it");
  const worker = new Placed(work, listOf(names), options);
  const signals = options.signals ?? ["SIGTERM", "SIGINT"];
  const leave = (): void => worker.leave();
  const restore = (): void => signals.forEach((name) => process.off(name, signalled));
  let received = 0;
  const signalled = (): void => {
    if (++received === 1) return leave();
    restore(); // the third ends the process
    worker.stopAll();
  };
  if (options.signal?.aborted) return;
  signals.forEach((name) => process.on(name, signalled));
  options.signal?.addEventListener("abort", leave);
  try {
    await worker.start();
  } finally {
    restore();
    options.signal?.removeEventListener("abort", leave);
  }
}

/** The service takes 16 KiB of refusals in a heartbeat. The rest follows when those are answered. */
const MAX_REFUSALS = 16 << 10;

/** A poison message that arrives long after a rollout must not take all workers out of service. */
const READY_FOR_GOOD = 600;

const serves = (share: Share): boolean => !share.signal.aborted && !share.starting;

const isPrepared = (share: Share): boolean => !share.signal.aborted && share.awaited && share.granted === 0;

class Placed extends Member {
  /** The token is 0 for a subscription that is only to be prepared. */
  #listed = new Map<string, number>();
  /** Each with its config, which the service leaves out once the subscription runs. */
  #grants = new Map<string, Grant>();
  readonly #running = new Map<string, Share>();
  /** The config with which each running handler began, as text. */
  readonly #began = new WeakMap<Share, string | undefined>();
  /** Until the service takes the name off the list. */
  readonly #failed = new Map<string, { token: number; reason: string }>();
  #follows = 0;
  #stopWhenCutOff = false;
  #closed = false;
  #warned = false;
  #readySince: number | undefined;

  constructor(
    private readonly handler: Handler,
    private readonly names: string[],
    private readonly options: RunOptions,
  ) {
    super(options);
    if (names.length === 0) throw new TypeError("names is empty; give the subscriptions that this process can serve");
  }

  stopAll(): void {
    this.#closed = true;
    this.leave();
  }

  protected describe() {
    const all = [...this.#running.values()];
    const serving = all.filter(serves);
    let room = MAX_REFUSALS;
    const cannot = [...this.#failed].filter(([name, { reason }]) => (room -= Buffer.byteLength(name + reason)) >= 0);
    return {
      can_serve: this.names,
      capacity: this.options.capacity,
      follows: this.#follows,
      subscriptions: serving.map((share) => share.subscription).sort(),
      // In pending, a subscription without a token would count as a second owner.
      pending: all.filter((share) => share.granted !== 0 && !serves(share)).map((share) => share.subscription),
      prepared: this.options.staged ? all.filter(isPrepared).map((share) => share.subscription) : undefined,
      cannot: Object.fromEntries(cannot.map(([name, { reason }]) => [name, reason])),
      work: Object.fromEntries(serving.map((share) => [share.subscription, share.work])),
    };
  }

  protected apply({ serve, prepare = [], revision = 0, when_cut_off, etag, version_failing = false }: Reply): void {
    this.#noteReadiness(version_failing);
    if (!etag) this.#warnOnce("this version of coordsvc places no work; upgrade the service");
    if (!serve || revision < this.#follows) return; // answers may overtake one another
    [this.#follows, this.#stopWhenCutOff] = [revision, when_cut_off === "stop"];
    const grants = [...prepare.map((member) => ({ ...member, fencing_token: 0 })), ...serve];
    this.#listed = new Map(grants.map((grant) => [grant.subscription, grant.fencing_token]));
    this.#grants = new Map(grants.map((grant) => [grant.subscription, this.#withConfig(grant)]));
    for (const [name, { token }] of this.#failed) if (this.#listed.get(name) !== token) this.#failed.delete(name);
  }

  #withConfig(grant: Grant): Grant {
    const known = this.#grants.get(grant.subscription);
    const sameRun = grant.fencing_token !== 0 && known?.fencing_token === grant.fencing_token;
    return sameRun && grant.config === undefined ? known : grant;
  }

  /** Gives a preparing handler its token, or returns false if the handler must stop. */
  #goesOn(share: Share): boolean {
    const token = this.#listed.get(share.subscription);
    if (share.granted !== 0 || token === undefined) return token === share.granted;
    if (JSON.stringify(this.#grants.get(share.subscription)?.config) !== this.#began.get(share)) return false;
    if (token !== 0) {
      share.grant(token);
      this.hurry();
    }
    return true;
  }

  #noteReadiness(versionFailing: boolean): void {
    if (this.#readySince === undefined && !versionFailing) {
      this.#readySince = clock();
    } else if (this.#readySince !== undefined && versionFailing && clock() < this.#readySince + READY_FOR_GOOD) {
      this.#readySince = undefined;
      this.service.logger.warn("this version is failing, so the worker is not ready");
    } else {
      return;
    }
    setImmediate(() => this.options.onReady?.(!versionFailing)); // its error must not look like an outage
  }

  protected idle(): boolean {
    return this.#running.size === 0;
  }

  protected override vacated(): boolean {
    return this.#running.size === 0;
  }

  protected override advance(now: number): number {
    let deadline = Infinity;
    if (this.#listed.size > 0 && this.#cutOff()) {
      this.service.logger.warn(`no heartbeat was answered for ${this.timeout} s; stopping all subscriptions`);
      this.#listed.clear();
    } else if (this.#listed.size > 0 && this.#stopWhenCutOff) {
      deadline = this.answeredAt + this.timeout;
    }
    if (this.leavingSince !== undefined && !this.#closed) {
      // The service takes each name off the list when another worker has room.
      const half = this.leavingSince + this.drain / 2;
      this.#closed = now >= half || this.failures > 1 || this.announcementFailed;
      deadline = Math.min(deadline, half);
      const unexpected = this.#listed.size > 0 && !this.options.staged; // a staged successor is loading
      if (now >= this.leavingSince + 1 && unexpected) {
        this.#warnOnce(`no other worker has room; serving for at most ${Math.ceil(half - now)} s more`);
      }
    }
    for (const share of this.#running.values()) {
      if (!share.signal.aborted && (this.#closed || !this.#goesOn(share))) {
        share.end();
        this.hurry();
      }
    }
    for (const [name, token] of this.leavingSince === undefined ? this.#listed : []) {
      if (this.#running.has(name) || this.#failed.has(name)) continue;
      const config = structuredClone(this.#grants.get(name)?.config); // a handler may change its own
      void this.#call(new Share(name, token, this.#index(name), config));
    }
    return deadline;
  }

  #cutOff(): boolean {
    return this.#stopWhenCutOff && clock() >= this.answeredAt + this.timeout;
  }

  #warnOnce(message: string): void {
    if (!this.#warned) this.service.logger.warn(message);
    this.#warned = true;
  }

  #index(name: string): number | undefined {
    for (const pattern of this.names) {
      const [, prefix = "", first, last, suffix = ""] = /^(.*)\{(\d+)\.\.(\d+)\}(.*)$/.exec(pattern) ?? [];
      const digits = name.slice(prefix.length, name.length - suffix.length);
      const index = /^\d+$/.test(digits) && name === prefix + digits + suffix ? Number(digits) : NaN;
      if (index >= Number(first) && index <= Number(last)) return index;
    }
    return undefined;
  }

  async #call(share: Share): Promise<void> {
    const name = share.subscription;
    share.valid = () => !this.#cutOff();
    if (this.options.staged) share.stage(() => this.hurry());
    this.#began.set(share, JSON.stringify(share.config));
    this.#running.set(name, share);
    this.hurry();
    let error: unknown;
    try {
      await Promise.resolve(share).then(this.handler);
    } catch (thrown) {
      error = thrown;
    }
    if (!share.signal.aborted && this.leavingSince === undefined) {
      const reason = reasonOf(error ?? "the handler returned before it was stopped");
      this.service.logger.warn(`the handler of ${name} failed:`, error ?? reason);
      this.#failed.set(name, { token: share.granted, reason });
    } else if (error !== undefined && !isStop(error)) {
      this.service.logger.warn(`the handler of ${name} stopped with an error:`, error);
    }
    share.end();
    this.#running.delete(name);
    this.hurry();
  }
}
