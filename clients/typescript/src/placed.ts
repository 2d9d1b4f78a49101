import { type Grant, Member, type Reply, type StopOrder } from "./member.js";
import type { RunOptions } from "./options.js";
import { Outbox } from "./outbox.js";
import { reasonOf } from "./reason.js";
import { clock } from "./service.js";
import { type Handler, isStop, Share } from "./share.js";
import { Slots } from "./slots.js";

/** The service takes 16 KiB of refusals in a heartbeat. The rest follows when those are answered. */
const MAX_REFUSALS = 16 << 10;

/** A poison message that arrives long after a rollout must not take all workers out of service. */
const READY_FOR_GOOD = 600;

/** A leaving worker keeps time for its last messages before the SIGKILL that Docker sends after 10 s. */
const STOP_LIMIT = 7;

/** The least time for which the last checkpoints are tried. */
const LAST_SAVE = 2;

/** A step has STEP_GRACE. If the drain is longer than USUAL_DRAIN, it has all of that but AFTER_LAST_STEP. */
const STEP_GRACE = 10;
const USUAL_DRAIN = 30;
const AFTER_LAST_STEP = 5;

type Order = Omit<StopOrder, "subscription" | "fencing_token">;

/** When a handler is aborted, and which setting says so. A lost one has none. */
interface Deadline {
  at: number;
  setting?: string;
}

const serves = (share: Share): boolean => !share.asked.aborted && !share.starting;

const isPrepared = (share: Share): boolean => !share.asked.aborted && share.awaited && share.granted === 0;

const loads = (share: Share): boolean => !share.asked.aborted && share.starting && !isPrepared(share);

/** Makes the running handlers follow the list in the service's answers. */
export class Placed extends Member {
  /** The token is 0 for a subscription that is only to be prepared. */
  #listed = new Map<string, number>();
  /** Each with its config, which the service leaves out once the subscription runs. */
  #grants = new Map<string, Grant>();
  readonly #running = new Map<string, Share>();
  /** The config with which each running handler began, as text. */
  readonly #began = new WeakMap<Share, string | undefined>();
  /** Until the service takes the name off the list. */
  readonly #failed = new Map<string, { token: number; reason: string }>();
  /** The orders of the same list. */
  #stops = new Map<string, StopOrder>();
  /** When each handler that was asked to stop is aborted. */
  readonly #abortAt = new WeakMap<Share, Deadline>();
  readonly #outbox = new Outbox({
    runs: (name) => this.#running.has(name),
    wake: () => this.wake(),
    hurry: () => this.hurry(),
    warn: (message) => this.service.logger.warn(message),
    sendResults: (checkpoints) => this.sendResults({ follows: this.#follows, checkpoints }),
  });
  readonly #slots: Slots;
  #lastEnded = -Infinity;
  /** When the handlers must next be compared with the list. */
  #followAt = -Infinity;
  /** A second signal has come. */
  #impatient = false;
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
    const { grace = 0 } = options;
    if (!(Number.isFinite(grace) && grace >= 0)) throw new RangeError(`grace is ${grace}; give seconds`);
    this.#slots = new Slots(options.atOnce);
  }

  stopAll(): void {
    this.#closed = true;
    this.#impatient = true;
    this.leave();
  }

  protected describe() {
    const all = [...this.#running.values()];
    const serving = all.filter(serves);
    const unproved = serving.filter((share) => share.unproved).map((share) => share.subscription);
    const pending = all.filter((share) => share.granted !== 0 && !serves(share)).map((share) => share.subscription);
    let room = MAX_REFUSALS;
    const cannot = [...this.#failed].filter(([name, { reason }]) => (room -= Buffer.byteLength(name + reason)) >= 0);
    return {
      can_serve: this.names,
      capacity: this.options.capacity,
      follows: this.#follows,
      subscriptions: serving.map((share) => share.subscription).sort(),
      // In pending, a subscription without a token would count as a second owner.
      pending: [...pending, ...this.#outbox.holding()],
      prepared: this.options.staged ? all.filter(isPrepared).map((share) => share.subscription) : undefined,
      cannot: Object.fromEntries(cannot.map(([name, { reason }]) => [name, reason])),
      work: Object.fromEntries(serving.map((share) => [share.subscription, share.describeWork()])),
      unproved: unproved.length > 0 ? unproved.sort() : undefined,
      ...this.#outbox.describe(),
    };
  }

  protected override settle(reply: Reply): void {
    this.#outbox.settle(reply);
  }

  protected apply(reply: Reply): void {
    const { serve, prepare = [], stop = [], revision = 0, when_cut_off, version_failing = false } = reply;
    this.#noteReadiness(version_failing);
    if (revision < this.#follows) return; // answers may overtake one another
    this.#follows = revision;
    if (!serve) return; // the list is unchanged
    this.#stopWhenCutOff = when_cut_off === "stop";
    const grants = [...prepare.map((member) => ({ ...member, fencing_token: 0 })), ...serve];
    this.#listed = new Map(grants.map((grant) => [grant.subscription, grant.fencing_token]));
    this.#grants = new Map(grants.map((grant) => [grant.subscription, this.#withConfig(grant)]));
    this.#stops = new Map(stop.map((order) => [order.subscription, order]));
    this.#followAt = -Infinity;
    this.#outbox.follow(serve, this.#stops);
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
      share.kept = this.#outbox.of(share.subscription, token);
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

  /** The next owners start as soon as the last notification arrives, so it waits for the last checkpoints. */
  protected idle(): boolean {
    const since = this.leavingSince ?? Infinity;
    const patience = this.#hasLongDrain() ? USUAL_DRAIN : STOP_LIMIT;
    const silent = Math.max(since, this.#outbox.receiptAt) + patience; // a busy service needs many requests
    const cutShort = Math.min(since + this.drain, silent);
    return this.vacated() || (this.#running.size === 0 && clock() >= Math.max(this.#lastEnded + LAST_SAVE, cutShort));
  }

  protected override vacated(): boolean {
    return this.#running.size === 0 && this.#outbox.holding().length === 0;
  }

  protected override advance(now: number): number {
    let deadline = Infinity;
    const owns = this.#listed.size + this.#stops.size > 0;
    if (owns && this.#cutOff()) {
      this.service.logger.warn(`no heartbeat was answered for ${this.timeout} s; stopping all subscriptions`);
      this.#listed.clear();
      this.#stops.clear();
      this.#followAt = now;
    } else if (owns && this.#stopWhenCutOff) {
      deadline = Math.min(deadline, this.answeredAt + this.timeout);
    }
    if (this.leavingSince !== undefined && !this.#closed) {
      // The service takes each name off the list when another worker has room.
      const until = this.leavingSince + Math.min(this.drain / 2, this.#hasLongDrain() ? Infinity : STOP_LIMIT);
      this.#closed = now >= until || this.failures > 1 || this.announcementFailed;
      deadline = Math.min(deadline, until);
      const unexpected = this.#listed.size > 0 && !this.options.staged; // a staged successor is loading
      if (now >= this.leavingSince + 1 && unexpected) {
        this.#warnOnce(`no other worker has room; serving for at most ${Math.ceil(until - now)} s more`);
      }
    }
    if (now >= this.#followAt || this.leavingSince !== undefined) this.#follow(now);
    return Math.min(deadline, this.#followAt, this.#outbox.advance(now));
  }

  override hurry(): void {
    this.#followAt = -Infinity;
    super.hurry();
  }

  #follow(now: number): void {
    let deadline = Infinity;
    for (const share of this.#running.values()) {
      if (share.asked.aborted || this.#closed || !this.#goesOn(share)) {
        deadline = Math.min(deadline, this.#askToStop(share, now));
      }
    }
    if (this.leavingSince === undefined) this.#startNew();
    this.#followAt = deadline;
  }

  #startNew(): void {
    const { staged, atOnce } = this.options;
    const fresh = [...this.#listed].filter(([name]) => !this.#running.has(name) && !this.#failed.has(name));
    fresh.sort(([, a], [, b]) => Math.sign(b) - Math.sign(a)); // preparations can wait
    const room = staged && atOnce ? atOnce - [...this.#running.values()].filter(loads).length : Infinity;
    for (const [name, token] of fresh.slice(0, Math.max(room, 0))) {
      const config = structuredClone(this.#grants.get(name)?.config); // a handler may change its own
      void this.#call(new Share(name, token, this.#index(name), config));
    }
  }

  #orderFor({ subscription, granted }: Share): Order {
    const order = this.#stops.get(subscription);
    if (order?.fencing_token === granted) return order;
    return { reason: granted !== 0 && this.#listed.get(subscription) === granted ? "drained" : "lost" };
  }

  #hasLongDrain(): boolean {
    return this.drain > USUAL_DRAIN;
  }

  #endOfGrace(share: Share, { reason, patience_seconds: patience = 0 }: Order, now: number): Deadline {
    const { grace } = this.options;
    if (grace !== undefined || !share.steps) return { at: now + (grace ?? 0), setting: `its grace of ${grace ?? 0} s` };
    const leaving = this.leavingSince !== undefined;
    let end = { at: now + STEP_GRACE, setting: `the default grace of ${STEP_GRACE} s` };
    if (this.#hasLongDrain() && (leaving || reason === "moved")) {
      end = { at: (this.leavingSince ?? now) + this.drain - AFTER_LAST_STEP, setting: `the drain of ${this.drain} s` };
    }
    if (leaving || now + patience <= end.at) return end;
    return { at: now + patience, setting: `balancing's limit of ${Math.round(patience)} s` };
  }

  /** Limits that grace by the drain. */
  #deadline(share: Share, order: Order, now: number): Deadline {
    if (order.reason === "lost" || !share.owned) return { at: now };
    if (this.#impatient) return { at: now, setting: "a second signal" };
    const since = this.leavingSince ?? Infinity;
    const ends = [
      this.#endOfGrace(share, order, now),
      { at: since + this.drain, setting: `the drain of ${this.drain} s` },
    ];
    if (!this.#hasLongDrain() && (this.options.grace ?? 0) <= STOP_LIMIT) {
      ends.push({ at: since + STOP_LIMIT, setting: `the stop limit of ${STOP_LIMIT} s` });
    }
    return ends.reduce((first, other) => (other.at < first.at ? other : first));
  }

  /** Tells a handler to stop, or brings its deadline forward. Returns that deadline until it has passed. */
  #askToStop(share: Share, now: number): number {
    if (share.ended.aborted) return Infinity;
    const order = this.#orderFor(share);
    let deadline = this.#abortAt.get(share) ?? { at: Infinity };
    const newest = this.#deadline(share, order, now);
    if (newest.at < deadline.at) {
      deadline = newest;
      const reason = order.reason === "lost" ? "lost" : (share.stopping?.reason ?? order.reason);
      const intent = reason === "drained" ? this.intent : undefined;
      this.#abortAt.set(share, deadline);
      share.ask({ reason, intent, deadline: new Date(Date.now() + (deadline.at - now) * 1000) });
      if (deadline.setting) share.steps?.noteStop(deadline.at);
      this.hurry();
    }
    if (now < deadline.at) return deadline.at;
    if (deadline.setting) share.steps?.noteCut(deadline.setting);
    share.end();
    return Infinity;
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
    share.outbox = this.#outbox;
    share.slots = this.#slots;
    share.kept = this.#outbox.of(name, share.granted);
    share.attach(
      () => this.hurry(),
      (message) => this.service.logger.warn(message),
    );
    if (this.options.staged) share.stage();
    this.#began.set(share, JSON.stringify(share.config));
    this.#running.set(name, share);
    this.hurry();
    let error: unknown;
    try {
      await Promise.resolve(share).then(this.handler);
    } catch (thrown) {
      error = thrown;
    }
    if (!share.asked.aborted && this.leavingSince === undefined) {
      const reason = reasonOf(error ?? "the handler returned before it was stopped");
      this.service.logger.warn(`the handler of ${name} failed:`, error ?? reason);
      this.#failed.set(name, { token: share.granted, reason });
    } else if (error !== undefined && !isStop(error)) {
      this.service.logger.warn(`the handler of ${name} stopped with an error:`, error);
    }
    share.end();
    this.#running.delete(name);
    this.#lastEnded = clock();
    this.hurry();
  }
}
