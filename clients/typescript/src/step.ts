import { type Handler, LONGEST_TIMER, Share, type StepShare } from "./share.js";
import { Slots } from "./slots.js";
import { runOnce, StepLoop } from "./step-loop.js";

export interface StepOptions {
  /**
   * Seconds from the start of one step to the start of the next, also across owners. A first step runs at once, but
   * many are spread over that time. Missed ones are not made up. Without it, the next step follows at once.
   */
  every?: number;
  /** The most of these steps that run at a time. Default: the worker's `atOnce`. */
  atOnce?: number;
  /** Seconds after which `share.signal` is aborted for one step. It counts as failed when it has ended. */
  timeout?: number;
}

/**
 * Returns a handler that calls `once(share)` again and again. Its result is the next `share.checkpoint`; undefined and
 * null keep the last one. A planned stop waits for the running step, so only a crash repeats a step. A step that throws
 * is retried here twice. From the third error in a row on, the run fails, and the service starts it again from the last
 * checkpoint.
 */
export function step(
  once: (share: StepShare) => unknown,
  { every = 0, atOnce, timeout = 0 }: StepOptions = {},
): Handler {
  if (typeof once !== "function") throw new TypeError("the step is not a function; give it without calling it");
  if (!(Number.isFinite(every) && every >= 0)) throw new RangeError(`every is ${every}; give seconds`);
  if (!(Number.isFinite(timeout) && timeout >= 0 && timeout <= LONGEST_TIMER)) {
    throw new RangeError(`timeout is ${timeout}; give up to ${LONGEST_TIMER} seconds`);
  }
  const ownSlots = atOnce ? new Slots(atOnce) : undefined;
  const settings = { once, every, timeout, warnedOfSpinning: false };
  return async (share) => {
    await share.own();
    await new StepLoop(settings, share, share.ownCheckpoint(), ownSlots ?? share.slots).run();
  };
}

/** What a step finds in its share. */
export interface StepInput {
  checkpoint?: unknown;
  config?: unknown;
  subscription?: string;
  index?: number;
}

/** What one step leaves for the next. */
export interface StepResult {
  checkpoint: unknown;
  /** Undefined unless the step has called `share.nextIn`. */
  nextIn: number | undefined;
}

/** Runs one step in a test, without a service. Both checkpoints pass through JSON, as they do between owners. */
export async function tryStep(once: (share: StepShare) => unknown, input: StepInput = {}): Promise<StepResult> {
  const share = new Share(input.subscription ?? "test", 1, input.index, input.config, input.checkpoint);
  await runOnce(once, share);
  return { checkpoint: share.checkpoint, nextIn: share.chosenWait };
}
