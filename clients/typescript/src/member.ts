import { randomBytes, randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import { Refused } from "./errors.js";
import { Lifeline } from "./lifeline.js";
import { beforeDeadline, clock, type Options, Service } from "./service.js";

export interface MemberOptions extends Options {
  /** Shown on the dashboard. Set `version` to something that changes with each rollout. */
  labels?: Record<string, string>;
  /** Seconds from the announcement until the work should have stopped. Default: 30. */
  drain?: number;
}

export interface Grant {
  subscription: string;
  fencing_token: number;
  config?: unknown;
  checkpoint?: { json?: string; continues?: number; step_age_seconds?: number; step?: GrantedStep };
  extra_step?: number;
}

export interface GrantedStep {
  every_seconds: number;
  due_in_seconds?: number;
  errors: number;
}

export interface StopOrder {
  subscription: string;
  fencing_token: number;
  reason: string;
  last?: boolean;
  patience_seconds?: number;
}

export interface Receipt {
  subscription: string;
  fencing_token: number;
  sequence: number;
  refused?: string;
}

export interface Receipts {
  saved?: Receipt[];
  checkpoint_wait_seconds?: number;
  gather_seconds?: number;
}

export interface Reply extends Receipts {
  heartbeat_timeout_seconds: number;
  next_heartbeat_seconds: number;
  disconnect_timeout_seconds?: number;
  lifeline?: boolean;
  etag?: string;
  outcome: string;
  directives: { type: string }[];
  awaits_replacement?: boolean;
  lost?: { subscription: string; holder: string }[];
  serve?: Grant[];
  prepare?: Omit<Grant, "fencing_token">[];
  stop?: StopOrder[];
  revision?: number;
  when_cut_off?: string;
  version_failing?: boolean;
}

/** The least between two heartbeats. */
const SPACING = 0.02;
/** The last notification is tried for FAREWELL, and until BRIEF_OUTAGE after a drain began: `docker stop` waits 10 s. */
const FAREWELL = 1;
export const BRIEF_OUTAGE = 8;
/** A job tries for longer than a failover takes, because a run whose result is lost counts as failed. */
export const JOB_FAREWELL = 120;
/** The least time that an answer may take beyond its hold. */
const LEEWAY = 0.3;
/** The default, for services that do not send theirs. */
const DISCONNECT_TIMEOUT = 3;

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

const thisProcess = randomUUID();
const incarnations = new Map<string, number>();

/** Shared with this process's workers in other groups, so the service takes their broken connections for one crash. */
function nextIncarnation(group: string): string {
  const n = (incarnations.get(group) ?? 0) + 1;
  incarnations.set(group, n);
  return `${thisProcess}-${n}`;
}

export interface Identity {
  id: string;
  isDefault: boolean;
  incarnation: string;
}

/** Names a new worker. Each thread counts by itself, so call it on the one that starts the workers. */
export function identify(service: Service, { instanceId }: Options): Identity {
  return { id: instanceId || distinct(service), isDefault: !instanceId, incarnation: nextIncarnation(service.group) };
}

/** One process as the service sees it: heartbeats, the announcement of its drain, and its last notification. */
export abstract class Member {
  /** Called when the first heartbeat was answered, or has failed twice. */
  onFirst = (): void => {};
  /** Whether the caller still waits for the first heartbeat, and so can receive its refusal. */
  awaited = true;
  intent = "graceful";
  /** Whether the program has ended without a drain. Its restart must not wait. */
  abrupt = false;
  /** Set for a run of a job. */
  nextRunWithin: number | undefined;
  /** Whether the run was asked to stop, so that its process must end soon. */
  interrupted = false;
  /** When the work began, and when it ended if that was before this thread learnt of it. */
  began = clock();
  endedAt: number | undefined;
  protected metadata: object | undefined;
  protected readonly service: Service;
  protected readonly drain: number;
  protected timeout = 15;
  protected answeredAt = -Infinity;
  protected failures = 0;
  protected announcementFailed = false;
  protected leavingSince: number | undefined;
  readonly #who: { group: string; instance_id: string; incarnation: string };
  readonly #labels: object;
  readonly #lifeline: Lifeline;
  readonly #ended = new AbortController();
  #timer: NodeJS.Timeout | undefined;
  readonly #defaultId: string | undefined;
  /** `open`: the newest heartbeat has not ended. `replaced`: the service answers that another process has this id. */
  #beat = { seen: "", sent: -Infinity, due: 0, open: false, replaced: false, refused: false, failingSince: Infinity };
  #interval = 5;
  #disconnectTimeout = DISCONNECT_TIMEOUT;
  #notice = { subscriptions: [] as string[], due: Infinity, open: false, giveUp: Infinity, overdue: false };
  #started = false;

  constructor(options: MemberOptions, identity?: Identity) {
    this.drain = options.drain ?? 30;
    if (!(this.drain >= 0 && this.drain <= 86_400))
      throw new RangeError(`drain is ${this.drain}; give 0 to 86400 seconds`);
    this.service = new Service(options);
    const { id, isDefault, incarnation } = identity ?? identify(this.service, options);
    this.#defaultId = isDefault ? id : undefined;
    this.#who = { group: this.service.group, instance_id: id, incarnation };
    this.#labels = { ...options.labels };
    this.#lifeline = new Lifeline(this.service);
    this.#ended.signal.addEventListener("abort", () => this.#lifeline.close());
    setMaxListeners(0, this.#ended.signal); // in an outage, many heartbeats are open at once
  }

  /** The keys of a heartbeat that say what runs. */
  protected abstract describe(): { subscriptions: string[]; pending: string[]; checkpoints?: object[] };
  protected abstract apply(reply: Reply): void;
  /** Whether all work has stopped. */
  protected abstract idle(): boolean;

  /** Takes the answer to a heartbeat that had checkpoints. */
  protected settle(_reply: Reply): void {}

  /** Whether the worker runs nothing that the service gave to it. */
  protected vacated(): boolean {
    return true;
  }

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

  protected sendResults(results: object): Promise<Receipts> {
    const { group, instance_id } = this.#who;
    return this.service.call("/v1/results", { group, instance_id, ...results }, { signal: this.#ended.signal });
  }

  #step(): void {
    const now = clock();
    this.wake(Math.min(this.advance(now), this.#depart(now), this.#send(now)));
  }

  #send(now: number): number {
    const beat = this.#beat;
    if (this.#notice.giveUp < Infinity) return Infinity; // a heartbeat after "finished" would make the next owner wait
    if (now < beat.due) return beat.due;
    const overdue = this.#interval + Math.max(this.#interval / 4, LEEWAY);
    if (beat.open && now >= beat.sent + overdue) this.service.passOver();
    const vacated = beat.replaced && this.vacated();
    // An open heartbeat is not cancelled: a broken connection suggests a crash. The next one makes the service answer.
    const work = this.describe();
    void this.#heartbeat(work, beat.seen ? { hold: overdue, held: `?seen=${encodeURIComponent(beat.seen)}` } : {})
      .then(
        (reply) => now >= this.answeredAt && this.#answered(now, vacated, "checkpoints" in work, reply),
        (error: Error) => now >= this.answeredAt && !this.#ended.signal.aborted && this.#unanswered(now, error),
      )
      .finally(() => this.wake());
    Object.assign(beat, { seen: "", sent: now, open: true, due: now + this.#beforeDeadlines(overdue, now) });
    return beat.due;
  }

  /** Shortens the wait for the next heartbeat during an outage. A lost request must not hold it up either. */
  #beforeDeadlines(wait: number, now: number): number {
    if (this.failures === 0) return wait;
    const connected = beforeDeadline(wait, this.#beat.failingSince + this.#disconnectTimeout - now);
    return beforeDeadline(connected, this.answeredAt + this.timeout - now);
  }

  #heartbeat(work: object, waiting: { hold?: number; held?: string }): Promise<Reply> {
    const { signal } = this.#ended;
    const unanswered = clock() - this.answeredAt;
    // The many retries before the heartbeat timeout must not each try the other replicas after it.
    const until = this.failures > 0 && unanswered < this.timeout ? this.answeredAt + this.timeout : Infinity;
    const body = {
      ...this.#who,
      timestamp: new Date().toISOString(),
      labels: this.#labels,
      ...work,
      next_run_within_seconds: this.nextRunWithin,
      unanswered_seconds: !waiting.held && Number.isFinite(unanswered) ? unanswered : undefined,
    };
    return this.service.call("/v1/heartbeats/held", body, { ...waiting, until, signal });
  }

  #answered(sent: number, vacated: boolean, saves: boolean, reply: Reply): void {
    const beat = this.#beat;
    if (this.failures > 1 || beat.refused) this.service.logger.warn("coordsvc answers again");
    beat.refused = false;
    beat.failingSince = Infinity;
    this.failures = 0;
    this.answeredAt = sent;
    this.timeout = reply.heartbeat_timeout_seconds ?? this.timeout;
    this.#interval = Math.max(Math.min(reply.next_heartbeat_seconds ?? Infinity, this.timeout / 3), 0.1);
    this.#disconnectTimeout = reply.disconnect_timeout_seconds ?? DISCONNECT_TIMEOUT;
    if (reply.lifeline && !this.#ended.signal.aborted) this.#lifeline.keep(this.#who);
    if (saves) this.settle(reply);
    this.apply(reply);
    if (sent === beat.sent) {
      beat.open = false;
      beat.seen = reply.etag ?? "";
      beat.due = Math.min(beat.due, sent + (beat.seen ? SPACING : this.#interval));
      this.#checkId(reply.outcome === "ignored_stale", vacated);
    }
    if (reply.directives?.some(({ type }) => type === "drain")) this.leave("maintenance");
    this.onFirst();
  }

  /** Takes a new id if another process has the default one, once the service knows that the handlers have stopped. */
  #checkId(replaced: boolean, vacated: boolean): void {
    const { logger } = this.service;
    const known = this.#beat.replaced;
    this.#beat.replaced = replaced;
    if (!replaced) return;
    if (this.#defaultId === undefined || this.leavingSince !== undefined) {
      if (!known) logger.warn(`another worker sends heartbeats as ${this.#who.instance_id}; give each its own id`);
      return;
    }
    if (vacated) {
      this.#who.instance_id = `${this.#defaultId}-${randomBytes(3).toString("hex")}`;
      this.#beat.replaced = false;
      this.#lifeline.close();
      logger.warn(`another process has the same default id; changing it to ${this.#who.instance_id}`);
    }
    if (this.vacated()) {
      this.#beat.seen = ""; // the answer to the next heartbeat must not wait
      this.hurry();
    }
  }

  #unanswered(sent: number, error: Error): void {
    const beat = this.#beat;
    if (error instanceof Refused && this.answeredAt === -Infinity && this.awaited) return this.#ended.abort(error);
    const now = clock();
    const refused = error instanceof Refused && !beat.refused;
    beat.refused = error instanceof Refused;
    beat.failingSince = Math.min(beat.failingSince, now);
    this.failures++;
    if (this.failures === 2 || refused) {
      this.service.logger.warn(`cannot reach coordsvc, or it does not take heartbeats; retrying: ${error.message}`);
      this.onFirst();
    }
    if (sent !== beat.sent) return;
    const outage = now - beat.failingSince;
    const longest = outage < BRIEF_OUTAGE ? 1 : outage; // work may be waiting for this worker
    const wait = (Math.min(this.#interval, longest, 0.05 * 2 ** this.failures) * (1 + Math.random())) / 2;
    beat.open = false;
    beat.due = now + (this.failures > 1 ? this.#beforeDeadlines(wait, now) : SPACING);
  }

  /** The shutdown notification of a worker that is leaving. */
  notification(): object {
    const [now, finished] = [clock(), this.idle()];
    const since = this.leavingSince ?? now;
    const run = finished &&
      this.nextRunWithin && {
        next_run_within_seconds: this.nextRunWithin,
        began_seconds_ago: now - this.began,
        stopped_seconds_ago: now - Math.min(since, this.endedAt ?? since),
      };
    return {
      ...this.#who,
      intent: this.intent,
      drain_timeout_seconds: finished ? 0 : Math.max(0, since + this.drain - now),
      finished,
      subscriptions: this.#notice.subscriptions,
      metadata: this.metadata,
      ...run,
    };
  }

  #depart(now: number): number {
    const notice = this.#notice;
    if (this.leavingSince === undefined) return Infinity;
    const finished = this.idle();
    if (finished && notice.giveUp === Infinity) {
      const expected = Number.isFinite(this.answeredAt) && !this.abrupt;
      notice.giveUp = Math.max(now + FAREWELL, expected ? this.leavingSince + BRIEF_OUTAGE : now);
      // A scheduler may start no run of a job until this one has exited.
      const patience = this.interrupted ? 0 : Math.min(JOB_FAREWELL, (this.nextRunWithin ?? 0) / 4);
      notice.giveUp = Math.max(notice.giveUp, now + patience);
      notice.due = 0;
      if (!this.vacated())
        this.service.logger.warn("the last checkpoints were not stored; the next owners repeat some work");
    }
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
      Object.assign(notice, { open: true, due: Infinity });
      const timeout = finished ? this.service.farewellTimeout : undefined;
      void this.service
        .call("/v1/shutdowns", this.notification(), { timeout, signal: this.#ended.signal })
        .then(
          () => finished && this.#ended.abort(),
          (error: Error) => {
            if (finished && this.nextRunWithin && error instanceof Refused) {
              this.service.logger.warn(`coordsvc refused the run's result: ${error.message}`);
              this.#ended.abort();
            }
            this.announcementFailed = true;
            notice.due = Math.min(notice.due, clock() + 0.2 + Math.random() * 0.3);
          },
        )
        .finally(() => {
          notice.open = false;
          this.wake();
        });
    }
    return notice.open ? notice.giveUp : Math.min(notice.due, notice.giveUp);
  }
}
