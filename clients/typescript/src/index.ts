export { Elector, type ElectorOptions } from "./elector.js";
export { CoordsvcError, Lost, Refused, Unreachable, VerificationError } from "./errors.js";
export type { MemberOptions } from "./member.js";
export { add, type Changes, remove, sync, type SyncOptions } from "./members.js";
export { run, type RunOptions } from "./run.js";
export type { Options } from "./service.js";
export { type Handler, Share } from "./share.js";
export { type Delivery, verify } from "./verify.js";
export { Worker, type WorkerOptions } from "./worker.js";
