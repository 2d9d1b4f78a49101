import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Refused, Unreachable } from "./errors.js";
import { beforeDeadline, clock, type Options, Service, TIMEOUT } from "./service.js";
import { type Handler, isStop, Share } from "./share.js";

export interface ElectorOptions extends Options {
  /** The lease in seconds, 1 to 3600. After a crash there is no leader for so long. Default: 15. */
  ttl?: number;
}

interface Attempt {
  is_leader: boolean;
  epoch: number;
  version: string;
}

/** Envoy ends a request after 15 s by default. */
const LONGEST_WAIT = 10;

/** One candidate in an election. */
export class Elector {
  /** The name of this candidate, new for each Elector. */
  readonly identity: string;
  readonly #service: Service;
  readonly #ttl: number;
  #deadline = 0;
  /** The epoch of the last term that it lost. It never leads under that epoch again. */
  #lostEpoch = 0;
  #running = false;
  #answered = false;

  constructor(
    readonly name: string,
    options: ElectorOptions = {},
  ) {
    this.#ttl = options.ttl ?? 15;
    if (!name) throw new TypeError("name is empty; name the election");
    if (!(this.#ttl >= 1 && this.#ttl <= 3600)) throw new RangeError(`ttl is ${this.#ttl}; give 1 to 3600 seconds`);
    this.#service = new Service(options);
    this.identity = `${this.#service.instanceId}/${randomUUID()}`;
  }

  /** Whether it leads now. It turns false by this process's clock before another can lead. */
  get isLeader(): boolean {
    return clock() < this.#deadline;
  }

  /**
   * Calls `lead(term)` in each term of this candidate, until it settles by itself or `signal` is aborted.
   *
   * The token of `term` is the epoch, and its signal is aborted before another candidate can lead. After a lost term,
   * the candidate stands again. Rejects with the error of `lead`, or with Refused for a refused first attempt.
   */
  async run(lead: Handler, { signal }: { signal?: AbortSignal } = {}): Promise<void> {
    if (this.#running) throw new TypeError("this Elector is running; create another one");
    this.#running = true;
    const ended = new AbortController(); // an open long poll would keep the process alive
    const standing = AbortSignal.any(signal ? [signal, ended.signal] : [ended.signal]);
    setMaxListeners(0, standing); // long polls pile up at a replica that hangs
    try {
      for (;;) {
        const epoch = await this.#win(standing);
        if (await this.#lead(lead, epoch, standing)) return;
        standing.throwIfAborted();
        this.#lostEpoch = epoch;
        await this.#release(epoch); // if only the answers were lost, the renewals have kept the lease alive
      }
    } catch (error) {
      if (!(signal?.aborted && (error === signal.reason || isStop(error)))) throw error;
    } finally {
      ended.abort();
      await this.#release(0);
      this.#running = false;
    }
  }

  #path(verb = ""): string {
    return `/v1/elections/${encodeURIComponent(this.name)}${verb}?group=${encodeURIComponent(this.#service.group)}`;
  }

  #call(verb: string, body: object, signal?: AbortSignal): Promise<Attempt> {
    const timeout = Math.min(verb === "release" ? this.#service.farewellTimeout : TIMEOUT, this.#ttl / 3);
    return this.#service.call(this.#path(`/${verb}`), { identity: this.identity, ...body }, { timeout, signal });
  }

  /** The epoch 0 means any term of this identity. If the call fails, the lease runs out. */
  async #release(epoch: number): Promise<void> {
    await this.#call("release", { epoch }).catch(() => {});
  }

  /** A twentieth of the lease is for clocks of different rates. */
  #leaseFrom(sent: number): number {
    return sent + this.#ttl * 0.95;
  }

  async #win(signal: AbortSignal): Promise<number> {
    for (let away = false, refused = false; ;) {
      try {
        signal.throwIfAborted();
        const sent = clock();
        const attempt = await this.#call("acquire", { ttl_seconds: this.#ttl, starting: true });
        if (away) this.#service.logger.warn("coordsvc answers again");
        away = refused = false;
        this.#answered = true;
        signal.throwIfAborted();
        if (attempt.is_leader && attempt.epoch === this.#lostEpoch) {
          await this.#release(attempt.epoch); // if it led again, a late release would admit a second leader
          await this.#awaitChange(attempt.version, signal);
        } else if (attempt.is_leader) {
          this.#deadline = this.#leaseFrom(sent);
          if (this.isLeader) return attempt.epoch;
        } else {
          await this.#awaitChange(attempt.version, signal);
        }
      } catch (error) {
        // A refusal after the first answer may pass, as with a new token.
        if (!(error instanceof Unreachable || (error instanceof Refused && this.#answered))) throw error;
        const isNews = !away || (error instanceof Refused && !refused); // a timeout must not hide a wrong token
        refused ||= error instanceof Refused;
        if (isNews) this.#service.logger.warn(`coordsvc does not answer the candidate; retrying: ${error.message}`);
        away = true;
        await sleep(250 + Math.random() * 500, undefined, { signal });
      }
    }
  }

  async #awaitChange(version: string, signal: AbortSignal): Promise<void> {
    const hold = Math.min(this.#ttl / 3, LONGEST_WAIT);
    const held = `&wait=${hold.toFixed(3)}s&version=${encodeURIComponent(version)}`;
    try {
      const earliest = clock() + Math.min(hold, 0.5); // an early answer must not cause a busy loop
      const now = await this.#service.waitAtTwo<Attempt>(this.#path() + held, hold, signal);
      if (now.version === version && clock() < earliest)
        await sleep((earliest - clock()) * 1000, undefined, { signal });
    } catch (error) {
      if (!(error instanceof Refused && error.status === 404)) throw error; // the service has a new store
    }
  }

  /** Resolves to whether the run is over. The lease is renewed while `lead` stops after an abort. */
  async #lead(lead: Handler, epoch: number, signal: AbortSignal): Promise<boolean> {
    const term = new Share(this.name, epoch);
    const settled = new AbortController();
    const end = (): void => term.end();
    term.kept = undefined;
    term.whyNotKept = "an election has no checkpoint; run it as a subscription";
    term.valid = () => this.isLeader;
    signal.addEventListener("abort", end);
    const keeping = this.#keep(term, settled.signal);
    try {
      await lead(term);
      return !term.signal.aborted && this.isLeader; // isLeader turns false first
    } catch (error) {
      if (term.signal.aborted && isStop(error)) return false;
      throw error;
    } finally {
      signal.removeEventListener("abort", end);
      settled.abort();
      await keeping;
    }
  }

  async #keep(term: Share, settled: AbortSignal): Promise<void> {
    const interval = this.#ttl / 10; // frequent renewals leave most of the lease for an outage
    let expiry: NodeJS.Timeout | undefined;
    for (let failing = false; this.isLeader && !settled.aborted;) {
      clearTimeout(expiry);
      expiry = setTimeout(() => term.end(), (this.#deadline - clock()) * 1000);
      try {
        const wait = failing ? beforeDeadline(interval, this.#deadline - clock()) : interval;
        await sleep(wait * 1000, undefined, { signal: settled });
        const sent = clock();
        await this.#call("renew", { epoch: term.token }, settled);
        if (this.isLeader) this.#deadline = this.#leaseFrom(sent); // a term that has ended never resumes
        failing = false;
      } catch (error) {
        if (settled.aborted || (error instanceof Refused && error.type === "not-holder")) break;
        if (!failing)
          this.#service.logger.warn(`the lease of ${this.name} was not renewed; retrying: ${String(error)}`);
        failing = true;
      }
    }
    clearTimeout(expiry);
    this.#deadline = 0;
    term.end();
  }
}
