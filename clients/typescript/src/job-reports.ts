import { isMainThread, type MessagePort, workerData } from "node:worker_threads";
import { openLatch } from "./exit.js";
import type { Identity, MemberOptions } from "./member.js";
import type { Failure } from "./reason.js";
import { clock } from "./service.js";
import { Reporting } from "./worker.js";

/** What the thread that reports a run needs. It can be cloned. */
export interface RunData {
  options: Omit<MemberOptions, "logger"> & { serves: string; nextRunWithin: number };
  identity: Identity;
  port: MessagePort;
  began: bigint;
  /** A latch that opens when the reports have ended. */
  ended: Int32Array;
}

export type Order = { type: "interrupt" } | { type: "end"; failure: Failure | undefined; at: bigint };
export type Notice = { type: "warning"; message: string } | { type: "drain" };

/** The longest that the result of a very short run waits, so that it does not overtake its first heartbeat. */
const FIRST_HEARTBEAT_MS = 1000;

/** Converts a reading of `process.hrtime`, which all threads share. */
const onClock = (at: bigint): number => clock() - Number(process.hrtime.bigint() - at) / 1e9;

/** Sends the heartbeats and the result of a run, as the port orders. It closes the port at the end. */
export async function reportRun({ options, identity, port, began, ended }: RunData): Promise<void> {
  const tell = (notice: Notice): void => port.postMessage(notice);
  const logger = { warn: (message: string) => tell({ type: "warning", message }) };
  const run = new Reporting({ ...options, logger }, identity);
  run.nextRunWithin = options.nextRunWithin;
  run.began = onClock(began);
  run.awaited = false; // the job runs even if its reports are refused
  run.draining.signal.addEventListener("abort", () => {
    if (run.intent !== "maintenance") return;
    run.interrupted = true;
    tell({ type: "drain" });
  });
  const first = Promise.withResolvers<void>();
  run.onFirst = first.resolve;
  port.on("message", async (order: Order) => {
    const patience = setTimeout(first.resolve, FIRST_HEARTBEAT_MS);
    await first.promise;
    clearTimeout(patience);
    if (order.type === "end") {
      run.endedAt ??= onClock(order.at);
      run.finish(run.interrupted ? { interrupted: true } : order.failure);
    } else {
      run.interrupted = true;
      run.leave();
    }
  });
  await run.start();
  openLatch(ended);
  port.close();
}

if (!isMainThread && workerData?.coordsvcRun) void reportRun(workerData.coordsvcRun);
