import { createHash } from "node:crypto";
import { EventEmitter, once, setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { CoordsvcError, Refused } from "./errors.js";
import { type Options, Service } from "./service.js";

/** The subscription of a range such as "shard-{0..23}" to which a key belongs. All packages agree on it. */
export function shardOf(key: string, pattern: string): string {
  const [, prefix, first = "", last = "", suffix] = /^(.*)\{(\d+)\.\.(\d+)\}(.*)$/.exec(pattern) ?? [];
  const size = Number(last) - Number(first) + 1;
  if (prefix === undefined || size < 1) throw new TypeError(`"${pattern}" is not a range such as "shard-{0..23}"`);
  const number = Number(first) + (createHash("sha256").update(key).digest().readUInt32BE() % size);
  const padded = /^0\d/.test(first) || /^0\d/.test(last);
  return prefix + String(number).padStart(padded ? Math.max(first.length, last.length) : 1, "0") + suffix;
}

/** Follows a group's owners in the background, until `close`. Its workers must set the label "address". */
export const watchOwners = (options: Options = {}): Owners => new Owners(options);

interface Owner {
  instance_id: string;
  address: string | null;
  subscriptions: string[];
}

const HOLD = 30;
const RETRY_MS = 500;

/**
 * The addresses of a group's subscriptions. While the service is unavailable, the last map stays in use.
 * It is a hint: the receiver of a request must check that it still has the subscription.
 */
export class Owners {
  #version = 0;
  #byName = new Map<string, Owner>();
  #failure: unknown;
  readonly #changes = new EventEmitter().setMaxListeners(0);
  readonly #closing = new AbortController();

  constructor(options: Options = {}) {
    setMaxListeners(0, this.#closing.signal);
    void this.#watch(new Service(options));
  }

  /**
   * The owner's address, from memory. During a handover it waits, until `signal` is aborted or else for 30 s.
   * After an owner has refused a request, pass its address as `not`, to wait for another one.
   */
  async of(subscription: string, { not, signal }: { not?: string; signal?: AbortSignal } = {}): Promise<string> {
    for (;;) {
      this.#closing.signal.throwIfAborted();
      const owner = this.#byName.get(subscription);
      if (owner?.address === null) {
        throw new CoordsvcError(`${owner.instance_id} serves ${subscription}, but has no label address`);
      }
      if (owner && owner.address !== not) return owner.address;
      if (this.#failure instanceof Refused) throw this.#failure;
      signal ??= AbortSignal.timeout(30_000);
      await once(this.#changes, "change", { signal });
    }
  }

  /** Ends the watch, which otherwise keeps the process alive. Calls of `of` then reject. */
  close(): void {
    this.#closing.abort(new CoordsvcError("the watch of the owners is closed"));
    this.#changes.emit("change");
  }

  async #watch(service: Service): Promise<void> {
    const { signal } = this.#closing;
    const path = `/v1/workloads/${encodeURIComponent(service.group)}/owners?wait=${HOLD}&version=`;
    for (let seen = 0; !signal.aborted;) {
      try {
        const answer = await service.waitAtTwo<{ version: number; owners: Owner[] }>(path + seen, HOLD, signal);
        seen = answer.version;
        this.#take(answer.version, answer.owners);
      } catch (failure) {
        if (!this.#failure && !signal.aborted) service.logger.warn("owners not read; using the last map:", failure);
        this.#failure = failure;
        this.#changes.emit("change");
        await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
      }
    }
  }

  #take(version: number, owners: Owner[]): void {
    this.#failure = undefined;
    if (version < this.#version) return; // a replica that no longer leads may answer late
    this.#version = version;
    this.#byName = new Map(owners.flatMap((owner) => owner.subscriptions.map((name) => [name, owner] as const)));
    this.#changes.emit("change");
  }
}
