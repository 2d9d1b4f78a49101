import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { getCallSites } from "node:util";
import { Worker as Thread, type Transferable } from "node:worker_threads";
import { describeFailure, type Failure } from "./reason.js";

/** Calls `report` if the process exits by itself, and returns what undoes that. No timer or request runs by then. */
export function onExit(report: (failure: Failure | undefined) => void): () => void {
  let cause: Failure | undefined;
  const uncaught = (error: unknown): void => {
    if (process.listenerCount("uncaughtException") === 0) cause = describeFailure(error);
  };
  const idle = (): void => void (cause = { stderr: "the work's promise has never settled" });
  const exiting = (code: number): void => report(cause ?? (code ? { exit_code: code } : undefined));
  process.on("uncaughtExceptionMonitor", uncaught).on("beforeExit", idle).on("exit", exiting);
  return () => process.off("uncaughtExceptionMonitor", uncaught).off("beforeExit", idle).off("exit", exiting);
}

/** Runs one of the package's modules in a thread. Returns undefined if a bundler has left its file behind. */
export function startThread(name: string, workerData: object, transferList: Transferable[] = []): Thread | undefined {
  const own = getCallSites(1, { sourceMap: false })[0]?.scriptName ?? ""; // CommonJS has no import.meta
  const file = (own.startsWith("file:") ? fileURLToPath(own) : own).replace(/[^/\\]*$/, name);
  return existsSync(file) ? new Thread(file, { workerData, transferList, execArgv: [] }) : undefined;
}

/** Lets one thread block until another has finished. */
export const newLatch = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));

export const awaitLatch = (latch: Int32Array, seconds: number): unknown => Atomics.wait(latch, 0, 0, seconds * 1000);

export function openLatch(latch: Int32Array): void {
  Atomics.store(latch, 0, 1);
  Atomics.notify(latch, 0);
}
