import { listOf } from "./member.js";
import type { RunOptions } from "./options.js";
import { Placed } from "./placed.js";
import type { Handler } from "./share.js";

/**
 * Calls `work(share)` for each subscription that the service gives to this process, until SIGTERM or SIGINT.
 *
 * Start the program as often as you like: each name has one owner at a time. The next owner waits until `work` has
 * settled. If it settles before it is asked to stop, the service tries again after a growing wait.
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
