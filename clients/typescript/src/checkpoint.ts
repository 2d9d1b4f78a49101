import { Lost } from "./errors.js";
import type { Grant, Receipt, Reply } from "./member.js";
import { clock } from "./service.js";

const MAX_BYTES = 1 << 10;
/** How much of a heartbeat its checkpoints may take. The rest follows at once. */
const MAX_SENT = 256 << 10;
export const TOO_OLD = "this version of coordsvc keeps no checkpoints; upgrade the service";

export function encode(value: unknown): string {
  const text = JSON.stringify(value) ?? "null";
  const size = Buffer.byteLength(text);
  if (size > MAX_BYTES) throw new RangeError(`the checkpoint has ${size} bytes of JSON; it may have ${MAX_BYTES}`);
  return text;
}

/** That of one grant. */
export class Checkpoint {
  steppedAt: number | undefined;
  sentAt = -Infinity;
  /** Why the service has not stored the newest save that it has answered. */
  refusal: string | undefined;
  #hasSaved = false;
  #hasStepped = false;
  /** The service has answered the saves up to #settled. Those up to #flushed are urgent. */
  #sequence = 0;
  #settled = 0;
  #flushed = 0;
  readonly #waiting = new Set<() => void>();

  /** @param hurry undefined without a worker */
  constructor(
    readonly token: number,
    public text: string,
    private readonly hurry?: () => void,
  ) {}

  get unsettled(): boolean {
    return this.#sequence > this.#settled;
  }

  get urgent(): boolean {
    return this.#flushed > this.#settled;
  }

  save(text: string): void {
    this.text = text;
    this.#hasSaved = true;
    this.#sequence++;
  }

  noteStep(began: number): void {
    this.steppedAt = began;
    this.#hasStepped = true;
    this.#sequence++;
    this.#sendSoon();
  }

  makeUrgent(): void {
    this.#flushed = this.#sequence;
  }

  #sendSoon(): void {
    this.makeUrgent();
    if (this.urgent) this.hurry?.();
  }

  async flush(ended: AbortSignal): Promise<void> {
    const wanted = this.hurry ? this.#sequence : 0;
    this.#sendSoon();
    while (this.#settled < wanted) {
      ended.throwIfAborted();
      await this.#answer(ended); // oxlint-disable-line no-await-in-loop
    }
    if (this.refusal) throw new Lost(`the checkpoint was not stored: ${this.refusal}`);
  }

  #answer(ended: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiting.delete(wake);
        ended.removeEventListener("abort", wake);
        resolve();
      };
      this.#waiting.add(wake);
      ended.addEventListener("abort", wake);
    });
  }

  message(subscription: string): object {
    return {
      subscription,
      fencing_token: this.token,
      sequence: this.#sequence,
      json: this.#hasSaved ? this.text : undefined,
      step_age_seconds: this.#hasStepped ? clock() - (this.steppedAt ?? 0) : undefined,
    };
  }

  settle({ sequence, refused }: Receipt): void {
    if (sequence <= this.#settled) return;
    this.#settled = sequence;
    this.refusal = refused;
    this.#waiting.forEach((wake) => wake());
  }
}

/** What an Outbox needs of its worker. */
interface Sender {
  runs(name: string): boolean;
  wake(): void;
  hurry(): void;
  warn(message: string): void;
}

/** Sends the checkpoints of a worker's grants, until the service has answered them. */
export class Outbox {
  readonly #byName = new Map<string, Checkpoint>();
  /** The end of the wait that the service has asked for. */
  #notBefore = -Infinity;
  /** The service was rolled back to a version without checkpoints. */
  #ignored = false;
  #hurried = false;

  constructor(private readonly sender: Sender) {}

  of(name: string, token: number): Checkpoint | undefined {
    const found = this.#byName.get(name);
    return found?.token === token ? found : undefined;
  }

  /** Takes the checkpoints of new grants, and drops those that neither a handler nor the service needs. */
  follow(grants: Grant[]): void {
    const listed = new Set(grants.map((grant) => grant.subscription));
    for (const [name, known] of this.#byName) {
      if (!listed.has(name) && !this.sender.runs(name) && (this.#ignored || !known.unsettled))
        this.#byName.delete(name);
    }
    for (const { subscription, fencing_token: token, checkpoint } of grants) {
      if (!checkpoint || this.of(subscription, token)) continue; // under a known token, this process has the newest
      const taken = new Checkpoint(token, checkpoint.json ?? "null", () => {
        if (!this.#hurried) this.sender.wake();
        this.#hurried = true;
      });
      if (checkpoint.step_age_seconds !== undefined) taken.steppedAt = clock() - checkpoint.step_age_seconds;
      this.#byName.set(subscription, taken);
    }
  }

  #unsettled(running: boolean): [string, Checkpoint][] {
    return [...this.#byName].filter(([name, known]) => known.unsettled && this.sender.runs(name) === running);
  }

  #stopped(): [string, Checkpoint][] {
    return this.#ignored ? [] : this.#unsettled(false);
  }

  /** The stopped subscriptions whose next owners must wait for their last checkpoints. */
  holding(): string[] {
    return this.#stopped().map(([name]) => name);
  }

  /** Those of stopped handlers go first, then those that have waited longest. */
  describe(): { checkpoints?: object[]; flush?: boolean } {
    const now = clock();
    const others = now < this.#notBefore ? [] : this.#unsettled(true);
    others.sort(([, a], [, b]) => Number(a.sentAt > b.sentAt) - Number(a.sentAt < b.sentAt));
    const checkpoints = [];
    let flush = false;
    let room = MAX_SENT;
    for (const [name, known] of [...this.#stopped(), ...others]) {
      const message = known.message(name);
      room -= Buffer.byteLength(JSON.stringify(message)) + 1;
      if (room < 0 || !this.sender.runs(name)) known.makeUrgent();
      flush ||= known.urgent;
      if (room < 0) continue;
      known.sentAt = now;
      checkpoints.push(message);
    }
    return checkpoints.length > 0 ? { checkpoints, flush } : {};
  }

  /** Applies the answer to a heartbeat that had checkpoints. */
  settle({ saved, checkpoint_wait_seconds: wait }: Reply): void {
    if (!saved && !this.#ignored) this.sender.warn(TOO_OLD);
    this.#ignored = !saved;
    for (const receipt of saved ?? []) {
      const known = this.of(receipt.subscription, receipt.fencing_token);
      if (known && receipt.refused && receipt.refused !== known.refusal) {
        this.sender.warn(`the checkpoint of ${receipt.subscription} was not stored: ${receipt.refused}`);
      }
      known?.settle(receipt);
    }
    if (!wait) return;
    this.#notBefore = clock() + wait;
    this.#hurried = [...this.#byName.values()].some((known) => known.urgent);
  }

  /** Asks for a heartbeat if a flush waits, and returns the next deadline. */
  advance(now: number): number {
    if (this.#hurried && now >= this.#notBefore) {
      this.#hurried = false;
      this.sender.hurry();
    }
    return this.#hurried ? this.#notBefore : Infinity;
  }
}
