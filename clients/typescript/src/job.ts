import type { MemberOptions } from "./member.js";
import { Reporting } from "./worker.js";

export interface JobOptions extends Omit<MemberOptions, "drain"> {
  /** Seconds within which the next run must begin, up to 40 days. */
  nextRunWithin: number;
}

const LONGEST_PERIOD = 40 * 86_400;
/** The longest that the result of a very short run waits, so that it does not overtake its first heartbeat. */
const FIRST_HEARTBEAT_MS = 1000;

/**
 * Calls `work`, and reports that as one run of a job. The run fails if `work` throws or rejects. It starts at once,
 * whatever the service does. In an outage, its end waits for two minutes, or for a quarter of `nextRunWithin`.
 */
export async function job<T>(name: string, options: JobOptions, work: () => T | Promise<T>): Promise<T> {
  if (!(options.nextRunWithin > 0 && options.nextRunWithin <= LONGEST_PERIOD))
    throw new RangeError(`nextRunWithin is ${options.nextRunWithin}; give seconds, up to 40 days`);
  if (!name.trim()) throw new RangeError("the job has no name");
  const run = new Reporting({ ...options, serves: name });
  run.nextRunWithin = options.nextRunWithin;
  run.awaited = false; // the job runs even if its reports are refused
  const first = Promise.withResolvers<void>();
  run.onFirst = first.resolve;
  const left = run.start();
  let failed = true;
  try {
    const result = await work();
    failed = false;
    return result;
  } finally {
    const patience = setTimeout(first.resolve, FIRST_HEARTBEAT_MS);
    await first.promise;
    clearTimeout(patience);
    run.finish(failed);
    await left;
  }
}
