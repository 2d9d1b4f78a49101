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

/**
 * Returns a handler that calls `once(share)` again and again. Its result is the next `share.checkpoint`; undefined and
 * null keep the last one. A planned stop waits for the running step, for `grace` or 10 s, so only a crash repeats a
 * step. After an error, the run has failed, and the service starts it again from the last checkpoint.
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
        const next = await once(share);
        if (next !== undefined && next !== null) share.save(next);
      } finally {
        slots.release();
      }
      if (every && !share.signal.aborted) checkpoint.noteStep(began); // one that was cut short leaves its period unused
      share.unproved = false;
      share.countReport();
      due = began + every;
    }
  };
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
