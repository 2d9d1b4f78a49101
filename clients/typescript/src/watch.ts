import { onExit } from "./exit.js";
import { notifyAtExit } from "./last-notice.js";
import { listOf, type MemberOptions } from "./member.js";
import { describeFailure } from "./reason.js";
import { Worker } from "./worker.js";

export interface WatchOptions extends MemberOptions {
  /** Those that begin the drain. Default: SIGTERM and SIGINT. A second one ends the process. */
  signals?: readonly NodeJS.Signals[];
  /** Called when another process has taken a subscription over. By default, the worker drains if it is in `names`. */
  onLost?: (subscription: string) => void;
}

/**
 * Calls `work(worker)`, and reports that this process runs `names` until it has settled.
 *
 * The work starts once no replacement runs those names. It must stop when `worker.draining` is aborted: after SIGTERM
 * or SIGINT, when an operator drains the worker, or when another process has taken one of them over.
 * Any error but an AbortError in that drain is reported as a crash, and thrown again. Rejects with Refused without
 * calling `work` if the service refuses the first heartbeat.
 */
export async function watch(
  work: (worker: Worker) => unknown,
  names: string | Iterable<string> = [],
  options: WatchOptions = {},
): Promise<void> {
  if (typeof work !== "function") throw new TypeError("work is not a function; give it without calling it");
  const serves = listOf(names);
  const onLost = options.onLost ?? ((name: string) => serves.includes(name) && worker.drain());
  const worker: Worker = Worker.begin({ ...options, serves, onLost });
  const signals = options.signals ?? ["SIGTERM", "SIGINT"];
  const restore = (): void => signals.forEach((name) => process.off(name, signalled));
  const signalled = (): void => {
    restore();
    worker.drain();
  };
  signals.forEach((name) => process.on(name, signalled));
  const forgetExit = onExit((cause) => notifyAtExit(options, worker.lastNotification(cause)));
  let failure;
  try {
    await worker.awaitFirstHeartbeat();
    await worker.awaitReplacements();
    if (!worker.draining.aborted) await work(worker);
  } catch (error) {
    if (worker.draining.aborted && error instanceof Error && error.name === "AbortError") return;
    failure = describeFailure(error);
    throw error;
  } finally {
    forgetExit();
    await worker.finish(failure).catch(() => {}); // a refusal is on its way to the caller already
    restore();
  }
}
