import { AT_ONCE, Checkpoint, GATHERED, ROUTINE } from "./checkpoint.js";
import type { Grant, Receipt, Receipts, StopOrder } from "./member.js";
import { clock } from "./service.js";
import { FirstSteps } from "./step-record.js";

/** How much of a request its checkpoints may take. The rest follows at once. */
const MAX_SENT = 256 << 10;
/** How long heartbeats carry all checkpoints after a call for results has failed. They have the retries. */
const CALL_PAUSE = 10;
/** When a call also takes a plain save. On a slow store, the calls leave no turn for heartbeats. */
const OVERLOOKED_AFTER = 5;

/** What an Outbox needs of its worker. */
interface Sender {
  runs(name: string): boolean;
  wake(): void;
  hurry(): void;
  warn(message: string): void;
  sendResults(checkpoints: object[]): Promise<Receipts>;
}

type Named = [string, Checkpoint];

/** Sends the checkpoints of a worker's grants, until the service has answered them. */
export class Outbox {
  receiptAt = -Infinity;
  readonly firsts = new FirstSteps();
  readonly #byName = new Map<string, Checkpoint>();
  /** The names that may be unsettled, so that a save need not look at all. */
  readonly #changed = new Set<string>();
  /** The last values of grants that have ended without a stop order. A restored store may lack them. */
  readonly #lost = new Map<string, { fencing_token: number; json: string }>();
  /** The next request leaves #pace after #sentAt, but not before #notBefore, which the service sets. */
  #pace = Infinity;
  #sentAt = clock() - GATHERED;
  #notBefore = -Infinity;
  #gatherUntil = -Infinity;
  #calling = false;
  #failedAt: number | undefined;

  constructor(private readonly sender: Sender) {}

  of(name: string, token: number): Checkpoint | undefined {
    const found = this.#byName.get(name);
    return found?.token === token ? found : undefined;
  }

  /** Takes the checkpoints of new grants, and drops those that neither a handler nor the service needs. */
  follow(grants: Grant[], stops: Map<string, StopOrder>): void {
    const listed = new Map(grants.map((grant) => [grant.subscription, grant.fencing_token]));
    for (const [name, known] of this.#byName) {
      if (listed.get(name) !== known.token) this.#noteEnd(name, known, stops.get(name));
      const needed = listed.has(name) || this.sender.runs(name) || known.unsettled;
      if (!needed) this.#byName.delete(name);
    }
    for (const grant of grants) {
      // Under a known token, this process has the newest value.
      const taken = this.of(grant.subscription, grant.fencing_token) ?? this.#adopt(grant);
      taken?.step.askForExtra(grant.extra_step ?? 0);
    }
  }

  #noteEnd(name: string, known: Checkpoint, order: StopOrder | undefined): void {
    if (known.unlisted) return;
    known.unlist();
    if (order?.fencing_token !== known.token && known.text !== "null") {
      this.#lost.set(name, { fencing_token: known.token, json: known.text });
    }
  }

  #adopt({ subscription, fencing_token: token, checkpoint }: Grant): Checkpoint | undefined {
    if (!checkpoint) return undefined;
    const taken = new Checkpoint(token, checkpoint.json ?? "null", (pace) => this.#hurry(subscription, pace));
    if (checkpoint.step_age_seconds !== undefined) taken.steppedAt = clock() - checkpoint.step_age_seconds;
    if (checkpoint.step) taken.step.inherit(checkpoint.step);
    const own = this.of(subscription, checkpoint.continues ?? 0);
    if (own && own.text !== taken.text) taken.goOnFrom(own);
    if (this.#lost.get(subscription)?.json === taken.text) this.#lost.delete(subscription);
    this.#byName.set(subscription, taken);
    return taken;
  }

  /** The pace is infinite unless the change is urgent. */
  #hurry(name: string, pace: number): void {
    this.#changed.add(name);
    if (pace >= this.#pace) return;
    this.#pace = pace;
    this.sender.wake();
  }

  /** First those that have waited longest. */
  #unsettled(running: boolean): Named[] {
    const all: Named[] = [];
    for (const name of this.#changed) {
      const known = this.#byName.get(name);
      if (!known?.unsettled) this.#changed.delete(name);
      else if (this.sender.runs(name) === running) all.push([name, known]);
    }
    return all.sort(([, a], [, b]) => Number(a.sentAt > b.sentAt) - Number(a.sentAt < b.sentAt));
  }

  #urgent(): Named[] {
    return this.#unsettled(true).filter(([, known]) => known.urgent);
  }

  #stopped(): Named[] {
    return this.#unsettled(false);
  }

  /** The stopped subscriptions whose next owners must wait for their last checkpoints. */
  holding(): string[] {
    return this.#stopped().map(([name]) => name);
  }

  #usesCall(): boolean {
    return this.#failedAt === undefined;
  }

  /** A heartbeat takes the checkpoints of stopped handlers, and those that no call for results will take. */
  describe(): { checkpoints?: object[]; flush?: boolean } {
    const stopped = this.#stopped();
    for (const [, known] of stopped) known.makeUrgent();
    const others = clock() < this.#notBefore ? [] : this.#unsettled(true);
    const all = [...stopped, ...others.filter(([, known]) => !(this.#usesCall() && known.urgent))];
    const checkpoints = this.#pack(all);
    return checkpoints.length > 0 ? { checkpoints, flush: all.some(([, known]) => known.urgent) } : {};
  }

  /** Returns the saves that fit into one request, and makes the others urgent. */
  #pack(all: Named[]): object[] {
    const saves = [];
    let room = MAX_SENT;
    for (const [name, known] of all) {
      const message = known.message(name);
      room -= Buffer.byteLength(JSON.stringify(message)) + 1;
      if (room < 0) {
        known.makeUrgent();
      } else {
        known.sentAt = clock();
        saves.push(message);
      }
    }
    for (const [subscription, last] of this.#lost) {
      const message = { subscription, sequence: 0, ...last };
      room -= Buffer.byteLength(JSON.stringify(message)) + 1;
      if (room < 0) break;
      saves.push(message);
    }
    return saves;
  }

  /** Applies the answer to a request that had checkpoints. */
  settle({ saved, checkpoint_wait_seconds: wait }: Receipts): void {
    if (clock() >= (this.#failedAt ?? 0) + CALL_PAUSE) this.#failedAt = undefined;
    for (const receipt of saved ?? []) this.#take(receipt);
    if (wait) this.#notBefore = clock() + wait;
    // Without a newer request to send, those that are left did not fit, or the store did not take them.
    const unplanned = this.#pace === Infinity && !this.#calling;
    if (unplanned && (wait || this.#usesCall()) && this.#urgent().length > 0) this.#pace = AT_ONCE;
  }

  #take(receipt: Receipt): void {
    this.receiptAt = clock();
    if (receipt.sequence === 0) {
      this.#lost.delete(receipt.subscription);
      return;
    }
    const known = this.of(receipt.subscription, receipt.fencing_token);
    if (known && receipt.refused && receipt.refused !== known.refusal) {
      this.sender.warn(`the checkpoint of ${receipt.subscription} was not stored: ${receipt.refused}`);
    }
    known?.settle(receipt);
  }

  /** Sends the urgent checkpoints if that is due, and returns the next deadline. */
  advance(now: number): number {
    if (this.#calling || this.#pace === Infinity) return Infinity;
    const gathered = this.#pace === ROUTINE ? this.#gatherUntil : -Infinity;
    const due = Math.max(this.#sentAt + Math.min(this.#pace, GATHERED), gathered, this.#notBefore);
    if (now < due) return due;
    this.#pace = Infinity;
    const urgent = this.#urgent();
    if (urgent.length === 0) return Infinity;
    this.#sentAt = now;
    if (this.#usesCall()) void this.#call(urgent);
    else this.sender.hurry();
    return Infinity;
  }

  async #call(urgent: Named[]): Promise<void> {
    this.#calling = true;
    const overlooked = this.#unsettled(true).filter(([, c]) => !c.urgent && clock() > c.sentAt + OVERLOOKED_AFTER);
    const reply = await this.sender.sendResults(this.#pack([...urgent, ...overlooked])).catch(() => undefined);
    this.#calling = false;
    const holding = this.holding().length;
    if (reply) {
      this.#gatherUntil = clock() + Math.min(reply.gather_seconds ?? 0, ROUTINE);
      this.settle(reply);
    } else {
      this.#failedAt = clock();
      this.#pace = AT_ONCE;
    }
    // If a handler has stopped meanwhile, its next owner waits.
    if (this.holding().length < holding) this.sender.hurry();
    else this.sender.wake();
  }
}
