// A worker with claims and assignments, on a generated client: see docs/integrate/clients.md.
import createClient, { type Middleware } from "openapi-fetch";
import { setTimeout as sleep } from "node:timers/promises";
import { randomUUID } from "node:crypto";
import type { components, paths } from "./coordsvc.js";

type Heartbeat = components["schemas"]["HeartbeatRequest"];
export type Claim = components["schemas"]["Claim"];
export type Assignment = components["schemas"]["Assignment"];

/** The calls, at the replica that answered last, or the next one that does. Every call of a worker may be repeated. */
export function connect(servers: string[], token = process.env.COORDSVC_TOKEN) {
  let current = 0;
  const anywhere = async (request: Request): Promise<Response> => {
    const { pathname, search, searchParams } = new URL(request.url);
    const body = request.body ? await request.text() : null;
    const seconds = 2 + Number(searchParams.get("wait"));
    let last: unknown;
    for (let i = 0; i < servers.length; i++) {
      const at = (current + i) % servers.length;
      try {
        const answer = await fetch(servers[at] + pathname + search, {
          method: request.method, headers: request.headers, body, signal: AbortSignal.timeout(seconds * 1000),
        });
        if (answer.status < 500 && answer.status !== 429) {
          current = at;
          return answer;
        }
        last = new Error(`${servers[at]} answered ${answer.status}`);
      } catch (away) {
        last = away;
      }
    }
    throw last;
  };
  const api = createClient<paths>({ baseUrl: servers[0]!, fetch: anywhere });
  const authorize: Middleware = {
    onRequest({ request }) {
      if (token) request.headers.set("authorization", `Bearer ${token}`);
    },
  };
  api.use(authorize);
  return api;
}

export interface Hooks {
  /** The old owner is done: begin, and hand claim.fencing_token to whatever is written to. */
  begin?: (claim: Claim) => void;
  /** This worker is asked to serve these. */
  take?: (assignment: Assignment) => void;
  /** An operator asks this worker to leave: call drain. */
  leave?: () => void;
  /** Another worker has it now: stop it. */
  lose?: (subscription: string) => void;
  /** Whether to claim an orphan. */
  wants?: (subscription: string) => boolean;
}

export class Worker {
  readonly api;
  inFlight?: number;
  private readonly me;
  private serves: Set<string>;
  private readonly known = new Set<string>();
  private wake = new AbortController();
  private running: Promise<void> = Promise.resolve();
  private leaving = false;
  private stopped = false;

  constructor(servers: string[], me: Heartbeat, private hooks: Hooks = {}) {
    this.api = connect(servers);
    this.me = { incarnation: randomUUID(), ...me }; // new for every start: it reveals a restart
    this.serves = new Set(me.subscriptions ?? []);
  }

  start() {
    this.running = this.beats();
    if (this.hooks.wants) void this.takeOver(this.hooks.wants);
  }

  /** Changes what is served, and reports it at once. */
  serve(...subscriptions: string[]) {
    for (const s of subscriptions) this.serves.add(s);
    this.wake.abort();
  }

  /** Asks for the exclusive right to take over; undefined if another worker has it. Begin in hooks.begin, not here. */
  async claim(subscription: string): Promise<Claim | undefined> {
    const { group = "default", instance_id } = this.me;
    const { data } = await this.api.POST("/v1/claims", { body: { group, instance_id, subscription } });
    if (data) this.awaitReady(subscription).catch(() => {}); // a regular heartbeat brings the same news, later
    return data;
  }

  /** Announces that the worker leaves, lets it finish, and reports that. Call it on SIGTERM. */
  async drain(seconds: number, finish: () => Promise<void>) {
    const { group = "default", instance_id, incarnation = null } = this.me;
    const announce = (drain_timeout_seconds: number, finished = false) =>
      this.api.POST("/v1/shutdowns", {
        body: { group, instance_id, incarnation, intent: "graceful", drain_timeout_seconds, finished, subscriptions: [...this.serves] },
      });
    this.leaving = true;
    await announce(seconds).catch(() => {}); // the work is finished with or without the service
    await finish(); // heartbeats continue meanwhile
    this.stopped = true;
    this.wake.abort();
    await this.running;
    await announce(0, true).catch(() => {}); // the next owners begin now
  }

  private async takeOver(wants: (subscription: string) => boolean) {
    const query = { group: this.me.group ?? "default", claimable: true, wait: "30", version: "0" };
    while (!this.leaving) {
      try {
        const { data, error } = await this.api.GET("/v1/orphans", { params: { query } });
        if (!data?.version) throw error;
        for (const { subscription } of data.items) if (wants(subscription)) await this.claim(subscription);
        query.version = data.version;
      } catch {
        await sleep(1000);
      }
    }
  }

  private async awaitReady(subscription: string) {
    const query = { group: this.me.group ?? "default", instance_id: this.me.instance_id, subscription, wait: "30" };
    for (; ; await sleep(100)) {
      const { data } = await this.api.GET("/v1/claims", { params: { query } });
      if (!data?.items.some((c) => c.state === "active" && !c.ready)) return this.wake.abort();
    }
  }

  private async beats() {
    for (let failures = 0; !this.stopped; ) {
      let wait = 5;
      this.wake = new AbortController(); // before the request, so that a change during it is reported at once
      try {
        const body: Heartbeat = { ...this.me, timestamp: new Date().toISOString(), subscriptions: [...this.serves] };
        if (this.inFlight !== undefined) body.in_flight_count = this.inFlight;
        if (this.leaving) body.pending = [...this.serves]; // still stopping, also past the deadline
        const { data } = await this.api.POST("/v1/heartbeats", { body });
        if (data) {
          wait = data.next_heartbeat_seconds;
          failures = 0;
          for (const { subscription } of data.lost ?? []) this.lose(subscription);
          if (!this.leaving) this.follow(data.claims, data.assignments);
          if (data.directives.some((d) => d.type === "drain")) this.hooks.leave?.();
        }
      } catch {
        wait = Math.min(5, 0.2 * 2 ** failures++) * (0.5 + Math.random()); // with jitter: not all at once
      }
      await sleep(wait * 1000, undefined, { signal: this.wake.signal }).catch(() => sleep(50));
    }
  }

  private lose(subscription: string) {
    if (!this.hooks.lose) return;
    this.hooks.lose(subscription);
    this.serves.delete(subscription);
    this.wake.abort();
  }

  private follow(claims: Claim[], assignments: Assignment[]) {
    for (const claim of claims.filter((c) => c.ready && !this.known.has(c.id))) {
      if (claim.inherited) {
        const { group, instance_id, subscription } = claim; // its token may be from before a restore: ask for a new one
        const body = { group, instance_id, subscription, starting: true };
        this.api.POST("/v1/claims", { body }).then(() => this.wake.abort()).catch(() => {}); // the next answer has it
        continue;
      }
      this.known.add(claim.id);
      this.hooks.begin?.(claim);
      this.serve(claim.subscription); // reported from now on: with that the claim is done
    }
    for (const assignment of assignments.filter((a) => !this.known.has(a.id))) {
      this.known.add(assignment.id);
      this.hooks.take?.(assignment);
      this.serve(...assignment.subscriptions);
      void this.api.POST("/v1/assignments/{id}/ack", { params: { path: { id: assignment.id } } }).catch(() => {
        this.known.delete(assignment.id); // the next answer repeats it
      });
    }
  }
}
