import { setTimeout as sleep } from "node:timers/promises";
import { Refused } from "./errors.js";
import { type Options, RateLimited, Service } from "./service.js";

/** How many members a call has added, given another config, and removed. */
export interface Changes {
  added: number;
  changed: number;
  removed: number;
}

export interface SyncOptions extends Options {
  /** Allows removing more than half of the members. */
  force?: boolean;
}

interface MemberPage {
  items: { subscription: string }[];
  next_cursor: string | null;
}

/** One replica has this many seconds for one request. */
const EDIT_TIMEOUT = 10;

/** This many names keep a request below the service's limit of 1 MiB. */
const EDITED_AT_ONCE = 200;

/** How often one request waits for the rate limit. */
const MOST_WAITS = 10;

/** The statuses with which the service refuses a request for one of its rows. */
const INVALID = [400, 413, 422];

const OPEN = "{..}";

type Row = [name: string, config: unknown];

/**
 * Adds a member, or replaces its config: any JSON value of up to 1 KiB. Workers offer it with "tenant-{..}".
 * The token needs the scope operator. Rejects with Refused or Unreachable, and may be repeated.
 */
export async function add(name: string, config?: unknown, options: Options = {}): Promise<Changes> {
  return new Edits(new Service(options)).patch([[name, config]], []);
}

/** Removes members, which stops their handlers. A name that is no member is ignored. */
export async function remove(names: string | Iterable<string>, options: Options = {}): Promise<Changes> {
  return new Edits(new Service(options)).remove([...new Set(typeof names === "string" ? [names] : names)]);
}

/**
 * Makes the members of an open range such as "tenant-{..}" equal to a table of names and configs. A failed query often
 * gives an empty table. So without `force`, it rejects with a RangeError instead of removing more than half of them.
 *
 * An invalid row, such as one with a config of over 1 KiB, stays as it was. So does a member whose name differs from
 * that row's only in case, or in white space at the ends. The other rows take effect, and then it rejects with Refused
 * and the names; with a TypeError if a config is not JSON, or a name is outside the range. If all names are outside it,
 * nothing changes.
 */
export async function sync(
  pattern: string,
  table: ReadonlyMap<string, unknown> | Record<string, unknown>,
  options: SyncOptions = {},
): Promise<Changes> {
  if (!pattern.endsWith(OPEN)) throw new TypeError(`"${pattern}" is not an open range such as "tenant-${OPEN}"`);
  if (Symbol.iterator in table && !(table instanceof Map)) {
    throw new TypeError("table is a list; give an object or a Map of names and configs");
  }
  const prefix = pattern.slice(0, -OPEN.length);
  const wanted = new Map<string, unknown>(table instanceof Map ? table : Object.entries(table));
  const invalid = new Map<string, Error>();
  for (const name of wanted.keys()) {
    if (!String(name).startsWith(prefix)) invalid.set(name, new TypeError(`the name "${name}" is outside ${pattern}`));
  }
  const [outside] = invalid.values();
  if (outside && invalid.size === wanted.size) throw outside; // the pattern is wrong
  for (const [name, config] of wanted) {
    try {
      JSON.stringify(config);
    } catch (error) {
      invalid.set(name, error as Error);
    }
  }
  const service = new Service(options);
  const had = await namesOf(service, prefix);
  const gone = had.filter((name) => !wanted.has(name)).filter(unlike(invalid));
  if (2 * gone.length > had.length && !options.force) {
    throw new RangeError(`this would remove ${gone.length} of ${had.length} members; set force if that is meant`);
  }
  const put = [...wanted].filter(([name]) => !invalid.has(name));
  const isSpare = unlike(wanted);
  const progress = { had: new Set(had), spare: gone.filter(isSpare), invalid };
  const edits = new Edits(service);
  for (const rows of parts(put)) await edits.putValid(rows, progress);
  const renamed = gone.filter((name) => !isSpare(name)).filter(unlike(invalid));
  const changes = await edits.remove([...progress.spare, ...renamed]);
  const [first] = invalid.values();
  if (!first) return changes;
  const summary = `sync has applied all rows but ${[...invalid.keys()].map((name) => `"${name}"`).join(", ")}`;
  if (first instanceof Refused) throw new Refused(first.status, first.type, `${summary}: ${first.detail}`);
  throw new TypeError(`${summary}: ${first.message}`);
}

const pathOf = (service: Service): string => `/v1/workloads/${encodeURIComponent(service.group)}`;

/** Waits out the rate limit, or a large sync would never end. */
async function patiently<T>(service: Service, path: string, edit?: object): Promise<T> {
  for (let waits = 0; ; waits++) {
    try {
      return await service.call<T>(path, edit, { method: "PATCH", timeout: EDIT_TIMEOUT });
    } catch (error) {
      if (!(error instanceof RateLimited) || waits === MOST_WAITS) throw error;
      await sleep(1000);
    }
  }
}

async function namesOf(service: Service, prefix: string): Promise<string[]> {
  const names: string[] = [];
  const query = new URLSearchParams({ prefix, limit: "1000" });
  for (;;) {
    const path = `${pathOf(service)}/members?${query}`;
    const page = await patiently<MemberPage>(service, path);
    names.push(...page.items.map((member) => member.subscription));
    if (!page.next_cursor) return names;
    query.set("cursor", page.next_cursor);
  }
}

const fold = (name: string): string => String(name).trim().toLowerCase();

/** Tests that no row has a name, apart from case and white space at the ends. */
function unlike(rows: Map<string, unknown>): (name: string) => boolean {
  const folded = new Set([...rows.keys()].map(fold));
  return (name) => !folded.has(fold(name));
}

function* parts<T>(items: T[]): Generator<T[]> {
  for (let at = 0; at < items.length; at += EDITED_AT_ONCE) yield items.slice(at, at + EDITED_AT_ONCE);
}

interface Progress {
  had: Set<string>;
  /** The members that are still to be removed, and that no row resembles. */
  spare: string[];
  invalid: Map<string, Error>;
}

/** The requests of one call, and the sum of their changes. */
class Edits {
  readonly #total = { added: 0, changed: 0, removed: 0 };

  constructor(private readonly service: Service) {}

  async patch(rows: Row[], gone: string[]): Promise<Changes> {
    const body = { put: rows.map(([subscription, config]) => ({ subscription, config })), remove: gone };
    const answer = await patiently<Changes>(this.service, `${pathOf(this.service)}/subscriptions`, body);
    this.#total.added += answer.added;
    this.#total.changed += answer.changed;
    this.#total.removed += answer.removed;
    return this.#total;
  }

  async remove(names: string[]): Promise<Changes> {
    for (const part of parts(names)) await this.patch([], part);
    return this.#total;
  }

  /** With each new name it removes a spare one. So a full group has room, and a refused request removes nothing. */
  async putValid(rows: Row[], progress: Progress): Promise<void> {
    const added = rows.filter(([name]) => !progress.had.has(name)).length;
    try {
      await this.patch(rows, progress.spare.slice(0, added));
      progress.spare.splice(0, added);
    } catch (error) {
      if (!(error instanceof Refused && INVALID.includes(error.status))) throw error;
      if (rows.length === 1) return rows.forEach(([name]) => progress.invalid.set(name, error));
      const half = Math.floor(rows.length / 2);
      await this.putValid(rows.slice(0, half), progress);
      await this.putValid(rows.slice(half), progress);
    }
  }
}
