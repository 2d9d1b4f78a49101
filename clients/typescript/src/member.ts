import { randomUUID } from "node:crypto";
import { Refused } from "./errors.js";
import { clock, type Options, Service } from "./service.js";

export interface MemberOptions extends Options {
  /** Shown on the dashboard. Set `version` to something that changes with each rollout. */
  labels?: Record<string, string>;
  /** Seconds from the announcement until the work should have stopped. Default: 30. */
  drain?: number;
}

export interface Reply {
  heartbeat_timeout_seconds: number;
  etag?: string;
  outcome: string;
  directives: { type: string }[];
  lost?: { subscription: string; holder: string }[];
  serve?: { subscription: string; fencing_token: number }[];
  revision?: number;
  when_cut_off?: string;
}

/** The least between two heartbeats, and how long the last notification is tried. */
const SPACING = 0.02;
const FAREWELL = 1;

/** A lone string is one name, not its letters. */
export const listOf = (names: string | Iterable<string>): string[] =>
  [...new Set([...(typeof names === "string" ? [names] : names)].map((name) => name.trim()))].filter(Boolean).sort();

/** How many workers of each group this process has started under the default id. */
const started = new Map<string, number>();

function distinct({ group, instanceId }: Service): string {
  const n = (started.get(group) ?? 0) + 1;
  started.set(group, n);
  return n === 1 ? instanceId : `${instanceId}-${n}`;
}

/** One process as the service sees it: heartbeats, the announcement of its drain, and its last notification. */
export abstract class Member {
  /** Called when the first heartbeat was answered, or has failed twice. */
  onFirst = (): void => {};
  /** Whether the caller still waits for the first heartbeat, and so can receive its refusal. */
  awaited = true;
  intent = "graceful";
  protected readonly service: Service;
  protected readonly drain: number;
  protected timeout = 15;
  protected answeredAt = -Infinity;
  protected failures = 0;
  protected leavingSince: number | undefined;
  readonly #who: { group: string; instance_id: string; incarnation: string };
  readonly #labels: object;
  readonly #ended = new AbortController();
  #timer: NodeJS.Timeout | undefined;
  #beat = { seen: "", sent: -Infinity, due: 0, path: "/v1/heartbeats/held", duplicate: false, refused: false };
  #notice = { subscriptions: [] as string[], due: Infinity, open: false, giveUp: Infinity, overdue: false };
  #started = false;

  constructor(options: MemberOptions) {
    this.drain = options.drain ?? 30;
    if (!(this.drain >= 0 && this.drain <= 86_400))
      throw new RangeError(`drain is ${this.drain}; give 0 to 86400 seconds`);
    this.service = new Service(options);
    const id = options.instanceId || distinct(this.service);
    this.#who = { group: this.service.group, instance_id: id, incarnation: randomUUID() };
    this.#labels = { ...options.labels };
  }

  /** The keys of a heartbeat that say what runs. */
  protected abstract describe(): { subscriptions: string[]; pending: string[] };
  protected abstract apply(reply: Reply): void;
  /** Whether all work has stopped. */
  protected abstract idle(): boolean;

  /** Does what is due, and returns the next deadline. */
  protected advance(_now: number): number {
    return Infinity;
  }

  /** Resolves when the worker has left. Rejects if the service refuses the first heartbeat. */
  start(): Promise<void> {
    const { signal } = this.#ended;
    this.#started = true;
    this.wake();
    return new Promise((resolve, reject) => {
      signal.addEventListener("abort", () => (signal.reason instanceof Refused ? reject(signal.reason) : resolve()));
    });
  }

  leave(intent = "graceful"): void {
    if (this.leavingSince === undefined) {
      [this.leavingSince, this.intent] = [clock(), intent];
      Object.assign(this.#notice, { subscriptions: this.describe().subscriptions, due: 0 });
    }
    this.wake();
  }

  /** Has a change reported soon. */
  hurry(): void {
    if (this.failures === 0) this.#beat.due = Math.min(this.#beat.due, this.#beat.sent + SPACING);
    this.wake();
  }

  protected wake(at = 0): void {
    clearTimeout(this.#timer);
    if (!this.#started || this.#ended.signal.aborted) return;
    this.#timer = setTimeout(() => this.#step(), Math.min(Math.max(at - clock(), 0), 1) * 1000);
  }

  #step(): void {
    const now = clock();
    this.wake(Math.min(this.advance(now), this.#depart(now), this.#send(now)));
  }

  #send(now: number): number {
    const beat = this.#beat;
    if (this.#notice.giveUp < Infinity) return Infinity; // a heartbeat after "finished" would make the next owner wait
    if (now >= beat.due) {
      const body = { ...this.#who, timestamp: new Date().toISOString(), labels: this.#labels, ...this.describe() };
      const waiting = beat.seen ? { hold: this.timeout / 3, held: `?seen=${encodeURIComponent(beat.seen)}` } : {};
      // An open heartbeat is not cancelled: a broken connection suggests a crash. The next one makes the service answer.
      void this.service
        .call<Reply>(beat.path, body, { ...waiting, signal: this.#ended.signal })
        .then(
          (reply) => now >= this.answeredAt && this.#answered(now, reply),
          (error: Error) => now >= this.answeredAt && !this.#ended.signal.aborted && this.#unanswered(now, error),
        )
        .finally(() => this.wake());
      Object.assign(beat, { seen: "", sent: now, due: now + this.timeout * 0.4 });
    }
    return beat.due;
  }

  #answered(sent: number, reply: Reply): void {
    const beat = this.#beat;
    if (this.failures > 1 || beat.refused) this.service.logger.warn("coordsvc answers again");
    beat.refused = false;
    [this.timeout, this.answeredAt, this.failures] = [reply.heartbeat_timeout_seconds ?? this.timeout, sent, 0];
    if (sent === beat.sent) {
      beat.seen = reply.etag ?? "";
      beat.due = Math.min(beat.due, sent + (beat.seen ? SPACING : this.timeout / 3));
      if (reply.outcome === "ignored_stale" && !beat.duplicate) {
        this.service.logger.warn(`another worker sends heartbeats as ${this.#who.instance_id}; give each its own id`);
        beat.duplicate = true;
      }
    }
    this.apply(reply);
    if (reply.directives?.some(({ type }) => type === "drain")) this.leave("maintenance");
    this.onFirst();
  }

  #unanswered(sent: number, error: Error): void {
    const beat = this.#beat;
    if (error instanceof Refused && error.status === 404 && beat.path.endsWith("/held")) {
      Object.assign(beat, { path: "/v1/heartbeats", due: 0 }); // an older service
    } else if (error instanceof Refused && this.answeredAt === -Infinity && this.awaited) {
      this.#ended.abort(error);
    } else {
      const refused = error instanceof Refused && !beat.refused;
      beat.refused = error instanceof Refused;
      if (++this.failures === 2 || refused) {
        this.service.logger.warn(`coordsvc does not take heartbeats; retrying: ${error.message}`);
        this.onFirst();
      }
      const wait = (Math.min(this.timeout / 3, 0.05 * 2 ** this.failures) * (1 + Math.random())) / 2;
      if (sent === beat.sent) beat.due = clock() + (this.failures > 1 ? wait : SPACING);
    }
  }

  #depart(now: number): number {
    const notice = this.#notice;
    if (this.leavingSince === undefined) return Infinity;
    const finished = this.idle();
    if (finished && notice.giveUp === Infinity) Object.assign(notice, { giveUp: now + FAREWELL, due: 0 });
    if (!finished && !notice.overdue && now >= this.leavingSince + Math.max(this.drain, FAREWELL)) {
      const { subscriptions, pending } = this.describe();
      const names = listOf([...subscriptions, ...pending]).join(", ");
      this.service.logger.warn(`the drain of ${this.drain} s is over; still waiting for the work to stop: ${names}`);
      notice.overdue = true;
    }
    if (now >= notice.giveUp) {
      this.service.logger.warn("coordsvc did not take the last notification; it will wait for the heartbeat timeout");
      this.#ended.abort();
    } else if (!notice.open && now >= notice.due) {
      const left = finished ? 0 : Math.max(0, this.leavingSince + this.drain - now);
      const body = { intent: this.intent, drain_timeout_seconds: left, finished, subscriptions: notice.subscriptions };
      Object.assign(notice, { open: true, due: Infinity });
      void this.service
        .call("/v1/shutdowns", { ...this.#who, ...body }, { signal: this.#ended.signal })
        .then(
          () => finished && this.#ended.abort(),
          () => (notice.due = Math.min(notice.due, clock() + 0.2 + Math.random() * 0.3)),
        )
        .finally(() => {
          notice.open = false;
          this.wake();
        });
    }
    return notice.open ? notice.giveUp : Math.min(notice.due, notice.giveUp);
  }
}
