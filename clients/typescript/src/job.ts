import { once } from "node:events";
import { setImmediate } from "node:timers/promises";
import { MessageChannel } from "node:worker_threads";
import { awaitLatch, newLatch, onExit, startThread } from "./exit.js";
import { type Notice, type Order, reportRun, type RunData } from "./job-reports.js";
import { BRIEF_OUTAGE, identify, JOB_FAREWELL, type MemberOptions } from "./member.js";
import { describeFailure, type Failure } from "./reason.js";
import { addressOf, Service } from "./service.js";

export interface JobOptions extends Omit<MemberOptions, "drain"> {
  /** Seconds within which the next run must begin, up to 40 days. */
  nextRunWithin: number;
}

const LONGEST_PERIOD = 40 * 86_400;
const SIGNALS = ["SIGTERM", "SIGINT"] as const;

/**
 * Calls `work`, and reports that as one run of a job. The run fails if `work` throws or rejects. SIGTERM, SIGINT and an
 * operator's drain interrupt it, and the signal then takes its usual effect. The work may block the event loop.
 *
 * It starts at once, whatever the service does. In an outage, its end waits for two minutes, or for a quarter of
 * `nextRunWithin`.
 */
export async function job<T>(name: string, options: JobOptions, work: () => T | Promise<T>): Promise<T> {
  if (!(options.nextRunWithin > 0 && options.nextRunWithin <= LONGEST_PERIOD))
    throw new RangeError(`nextRunWithin is ${options.nextRunWithin}; give seconds, up to 40 days`);
  if (!name.trim()) throw new RangeError("the job has no name");
  const run = new Run(name, options);
  if (runs.size === 0) stopListening = listen();
  runs.add(run);
  const { exitCode } = process;
  let failure;
  try {
    const result = await work();
    if (process.exitCode !== exitCode && Number(process.exitCode)) failure = { exit_code: Number(process.exitCode) };
    return result;
  } catch (error) {
    failure = describeFailure(error);
    throw error;
  } finally {
    await setImmediate().then(setImmediate); // a signal may have arrived while the work blocked the loop
    await run.end(failure);
    runs.delete(run);
    if (runs.size === 0) stopListening();
  }
}

/** Those that are under way. They share the listeners, because all must be reported before the process ends. */
const runs = new Set<Run>();
let stopListening = (): void => {};

function listen(): () => void {
  const forgetExit = onExit((failure) => runs.forEach((run) => run.endBlocking(failure, JOB_FAREWELL)));
  // Other listeners may count those that are left, to decide whether the process must end.
  SIGNALS.forEach((signal) => process.prependOnceListener(signal, signalled));
  return () => {
    forgetExit();
    SIGNALS.forEach((signal) => process.off(signal, signalled));
  };
}

function signalled(signal: NodeJS.Signals): void {
  runs.forEach((run) => run.order({ type: "interrupt" }));
  if (process.listenerCount(signal) > 0) return;
  runs.forEach((run) => run.endBlocking(undefined, BRIEF_OUTAGE));
  process.kill(process.pid, signal);
}

/** The reports of one run. They have their own thread, so that they go on while the work blocks this one. */
class Run {
  readonly #channel = new MessageChannel();
  readonly #closed = once(this.#channel.port1, "close");
  readonly #ended = newLatch();
  readonly #hasThread: boolean;

  constructor(name: string, options: JobOptions) {
    const service = new Service(options);
    const { labels, nextRunWithin } = options;
    const { port1, port2: port } = this.#channel;
    const data: RunData = {
      options: { ...addressOf(options), labels: { ...labels }, nextRunWithin, serves: name },
      identity: identify(service, options),
      port,
      began: process.hrtime.bigint(),
      ended: this.#ended,
    };
    port1.on("message", (notice: Notice) =>
      notice.type === "drain" ? process.kill(process.pid, "SIGTERM") : service.logger.warn(notice.message),
    );
    const thread = startThread("job-reports.js", { coordsvcRun: data }, [port]);
    this.#hasThread = thread !== undefined;
    if (!thread) void reportRun(data);
    thread?.on("error", (error) => service.logger.warn("the run cannot be reported", error));
    // Work that waits for nothing must end the process, as it would without us.
    thread?.unref();
    port1.unref();
  }

  order(order: Order): void {
    this.#channel.port1.postMessage(order);
  }

  async end(failure: Failure | undefined): Promise<void> {
    this.#channel.port1.ref();
    this.order({ type: "end", failure, at: process.hrtime.bigint() });
    await this.#closed;
  }

  /** For a process that is about to end. */
  endBlocking(failure: Failure | undefined, seconds: number): void {
    this.order({ type: "end", failure, at: process.hrtime.bigint() });
    if (this.#hasThread) awaitLatch(this.#ended, seconds + 1);
  }
}
