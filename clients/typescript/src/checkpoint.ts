import { Lost } from "./errors.js";
import type { Receipt } from "./member.js";
import { clock } from "./service.js";
import { StepRecord } from "./step-record.js";

/** The least times between two requests for urgent checkpoints. So a lone result leaves at once, and many together. */
export const GATHERED = 1;
export const AT_ONCE = 0.02;
/** For an ordinary success. It is GATHERED, unless the service asks a busy worker for more. */
export const ROUTINE = 3;

/** That of one grant. */
export class Checkpoint {
  steppedAt: number | undefined;
  readonly step = new StepRecord();
  sentAt = -Infinity;
  /** Why the service has not stored the newest save that it has answered. */
  refusal: string | undefined;
  /** A list has come without this grant. */
  unlisted = false;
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
    private readonly hurry?: (pace: number) => void,
  ) {}

  get unsettled(): boolean {
    return this.#sequence > this.#settled;
  }

  /** Whether the service has taken a save of this grant. */
  get stored(): boolean {
    return this.#settled > 0 && !this.refusal;
  }

  get urgent(): boolean {
    return this.#flushed > this.#settled;
  }

  #change(): void {
    this.#sequence++;
    this.hurry?.(Infinity);
  }

  save(text: string): void {
    this.text = text;
    this.#hasSaved = true;
    this.#change();
  }

  /** Gives a value a last chance that a limit has refused, or that no step has sent yet. */
  unlist(): void {
    this.unlisted = true;
    if (this.#hasSaved && (this.#sequence === 0 || this.refusal)) this.#change();
  }

  /** Takes the value of this process's run that was cut off. */
  goOnFrom(own: Checkpoint): void {
    this.text = own.text;
    this.#hasSaved = true;
    // A step sends it with its first report; an earlier save would delete the step's record.
    if (!own.step.begun) this.#change();
  }

  beginPeriod(at: number): void {
    this.steppedAt = at;
    this.#hasStepped = true;
  }

  /** Has the step's record sent. */
  tell(pace = GATHERED): void {
    this.#change();
    this.#sendSoon(pace);
  }

  makeUrgent(): void {
    this.#flushed = this.#sequence;
  }

  #sendSoon(pace: number): void {
    this.makeUrgent();
    if (this.urgent) this.hurry?.(pace);
  }

  async flush(ended: AbortSignal): Promise<void> {
    const wanted = this.hurry ? this.#sequence : 0;
    this.#sendSoon(AT_ONCE);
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
      step: this.step.begun ? this.step.report() : undefined,
    };
  }

  settle({ sequence, refused }: Receipt): void {
    if (sequence <= this.#settled) return;
    this.#settled = sequence;
    this.refusal = refused;
    this.#waiting.forEach((wake) => wake());
  }
}
