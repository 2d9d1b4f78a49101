import { inspect } from "node:util";
import type { Checkpoint } from "./checkpoint.js";
import { clock } from "./service.js";
import type { Handler, Share } from "./share.js";
import { Slots } from "./slots.js";

export interface StepOptions {
  /**
   * Seconds from the start of one step to the start of the next, also across owners. First steps are spread over that
   * time, and missed ones are not made up. Without it, the next step follows at once.
   */
  every?: number;
  /** The most of these steps that run at a time. Default: the worker's `atOnce`. */
  atOnce?: number;
}

const GRACE = 10;
const RETRIES_IN_PLACE = 2;
const LONGEST_RETRY_WAIT = 30;

/**
 * Returns a handler that calls `once(share)` again and again. Its result is the next `share.checkpoint`; undefined and
 * null keep the last one. A planned stop waits for the running step, for `grace` or 10 s, so only a crash repeats a
 * step. A step that throws is retried here twice. From the third error in a row on, the run fails, and the service
 * starts it again from the last checkpoint.
 */
export function step(once: (share: Share) => unknown, { every = 0, atOnce }: StepOptions = {}): Handler {
  if (typeof once !== "function") throw new TypeError("the step is not a function; give it without calling it");
  if (!(Number.isFinite(every) && every >= 0)) throw new RangeError(`every is ${every}; give seconds`);
  const ownSlots = atOnce ? new Slots(atOnce) : undefined;
  return async (share) => {
    await share.own();
    const checkpoint = await awaitCheckpoint(share);
    if (!checkpoint) return;
    const slots = ownSlots ?? share.slots;
    let due = every ? schedule(checkpoint, every) + every : 0;
    share.grace ??= GRACE;
    share.unproved = due <= clock();
    share.ready();
    /* oxlint-disable no-await-in-loop */
    while (await awaitTurn(share, due, slots)) {
      const began = clock();
      try {
        await inSlot(once, share, slots);
      } catch (error) {
        const retryAt = await afterError(share, checkpoint);
        if (retryAt === undefined) throw error;
        share.warn(`the step of ${share.subscription} failed; retrying: ${inspect(error)}`);
        due = retryAt;
        continue;
      }
      share.unproved = false;
      share.countReport();
      due = began + every;
      if (share.signal.aborted) return; // one that was cut short is no success, and leaves its period unused
      if (checkpoint.errors) checkpoint.noteErrors(0);
      if (every) checkpoint.noteStep(began);
    }
  };
}

async function inSlot(once: (share: Share) => unknown, share: Share, slots: Slots): Promise<void> {
  try {
    const next = await once(share);
    if (next !== undefined && next !== null) share.save(next);
  } finally {
    slots.release();
  }
}

/**
 * Resolves to when a failed step is tried again, or to undefined if its run ends. Only the service can start another
 * run, so a run fails only once the service has confirmed the count.
 */
async function afterError(share: Share, checkpoint: Checkpoint): Promise<number | undefined> {
  if (!checkpoint.hasWorker || share.stopping) return undefined;
  const count = (checkpoint.errors ?? 0) + 1;
  checkpoint.noteErrors(count);
  const due = clock() + Math.min(2 ** (count - 1), LONGEST_RETRY_WAIT) * (1 - Math.random() / 4);
  if (count <= RETRIES_IN_PLACE) return due;
  let pause = 0.02;
  while (checkpoint.unsettled && clock() < due && (await share.sleep(pause))) pause = Math.min(2 * pause, 1);
  return checkpoint.unsettled ? due : undefined;
}

/** Never starts from nothing on an older service. Meanwhile the subscription does not count as served. */
async function awaitCheckpoint(share: Share): Promise<Checkpoint | undefined> {
  if (!share.kept) share.holdBack(`the step of ${share.subscription} waits: ${share.whyNotKept}`);
  while (!share.kept) if (!(await share.sleep(0.5))) break;
  return share.kept;
}

/** A subscription without a schedule gets a random one. That is stored, so that restarts cannot put it off. */
function schedule(checkpoint: Checkpoint, every: number): number {
  const began = checkpoint.steppedAt ?? clock() - Math.random() * every;
  if (checkpoint.steppedAt === undefined) checkpoint.noteStep(began);
  return began;
}

/** Waits until a step is due, and takes a slot for it. */
async function awaitTurn(share: Share, due: number, slots: Slots): Promise<boolean> {
  share.idle = true;
  const goesOn = (await share.sleep(due - clock())) && (await slots.take(share.asked));
  share.idle = false;
  return goesOn;
}
