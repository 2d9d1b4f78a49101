import type { MemberOptions } from "./member.js";

export interface RunOptions extends MemberOptions {
  /** The most subscriptions that this process takes. */
  capacity?: number;
  /** Those that begin the drain. Default: SIGTERM and SIGINT. */
  signals?: readonly NodeJS.Signals[];
  /** Begins the drain too. */
  signal?: AbortSignal;
  /**
   * For handlers that are slow to start. Each loads its state, calls `share.own` for its token, and `share.ready` when
   * it works. In a planned move, it loads while the previous owner still serves.
   */
  staged?: boolean;
  /**
   * Called when the worker's readiness changes. It is ready once a heartbeat was answered, unless its version is
   * failing. After ten minutes it stays ready. Serve that as the readiness probe.
   */
  onReady?: (ready: boolean) => void;
  /**
   * Seconds from `share.stopping` until `share.signal` is aborted. The drain cuts them short. Default: none, and 10 for
   * a step.
   */
  grace?: number;
  /** The most steps that run at a time, and the most staged handlers that load. */
  atOnce?: number;
}
