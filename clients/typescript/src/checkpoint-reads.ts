import { isDeepStrictEqual } from "node:util";
import { decode, warnOnce } from "./checkpoint-value.js";

/** Each read compares the copies with the saved value, so a step that reads in a loop keeps only its first and last ones. */
const KEPT_AT_EACH_END = 8;

const AMBIGUOUS =
  "a step changed its checkpoint through one read and then used another, so it may skip or repeat work. To be unambiguous, " +
  "read before you change, and return the changed read, or undefined to discard the change: " +
  "const old = share.checkpoint, next = share.checkpoint; next.n += 1; return next";

/**
 * The copies of its checkpoint that a step has read since it began, or since it last saved.
 *
 * Some steps read it twice to get an old and a new value, and others change it in place and return another read. To
 * make both right, a read returns a new copy until the step has changed one. From then on, it returns the value with
 * all changes.
 */
export class CheckpointReads {
  #saved: unknown;
  #unchanged: unknown[] = [];
  readonly #changed: unknown[] = [];
  /** The entries that each copy began with. */
  readonly #asRead: Record<string, unknown>[] = [];
  /** The changes of all copies in #changed. */
  #merged: unknown;
  /** Each copy in #changed but the first, as it was when it was last merged. */
  readonly #lastMerged: unknown[] = [];
  #beforeSave: CheckpointReads | undefined;

  constructor(private readonly warn: (message: string) => void) {}

  read(text: string): unknown {
    this.#collectChanges();
    if (this.#changed.length > 0) {
      warnOnce(AMBIGUOUS, this.warn);
      return this.#merged;
    }
    if (this.#unchanged.length === 0) this.#saved = decode(text);
    if (this.#unchanged.length === 2 * KEPT_AT_EACH_END) {
      this.#unchanged.splice(KEPT_AT_EACH_END, 1);
      this.#asRead.splice(KEPT_AT_EACH_END, 1);
    }
    const copy = decode(text);
    this.#unchanged.push(copy);
    this.#asRead.push(isPlain(copy) ? { ...copy } : {});
    return copy;
  }

  /** Returns what the step means by saving a value. One of its copies stands for the changes of all. */
  toSave(value: unknown): unknown {
    this.#collectChanges();
    if (!this.#has(value)) {
      // It may be built from a read that the step expects to have the change.
      const mixed = this.#changed.length > 0 && this.#unchanged.length > 0;
      if (mixed && isDeepStrictEqual(value, this.#saved)) warnOnce(AMBIGUOUS, this.warn);
      const whole = this.#withChangedParts(value);
      return this.#beforeSave ? this.#beforeSave.toSave(whole) : whole;
    }
    if (this.#changed.every((copy) => copy === value)) return value;
    warnOnce(AMBIGUOUS, this.warn);
    return this.#merged;
  }

  /** Returns the reads that follow a save. The step may go on changing the saved copy, and save it again. */
  afterSave(value: unknown): CheckpointReads {
    const following = new CheckpointReads(this.warn);
    following.#beforeSave = this.#has(value) ? this : this.#beforeSave;
    this.#beforeSave = undefined;
    return following;
  }

  /** Gives a shallow copy of one read, such as {...state}, the arrays and objects that were changed through another. */
  #withChangedParts(value: unknown): unknown {
    if (!isPlain(value) || !isPlain(this.#merged)) return value;
    const changed = Object.entries(this.#merged).filter(
      ([key, part]) =>
        this.#wasRead(key, part) && this.#wasRead(key, value[key]) && !isDeepStrictEqual(part, value[key]),
    );
    if (changed.length === 0) return value;
    warnOnce(AMBIGUOUS, this.warn);
    return { ...value, ...Object.fromEntries(changed) };
  }

  #wasRead(key: string, part: unknown): boolean {
    return part instanceof Object && this.#asRead.some((entries) => entries[key] === part);
  }

  #has(value: unknown): boolean {
    return this.#unchanged.includes(value) || this.#changed.includes(value);
  }

  #collectChanges(): void {
    for (const copy of this.#unchanged.splice(0)) {
      if (isDeepStrictEqual(copy, this.#saved)) {
        this.#unchanged.push(copy);
        continue;
      }
      if (this.#changed.length > 0) this.#lastMerged.push(this.#saved);
      else this.#merged = copy;
      this.#changed.push(copy);
    }
    this.#changed.slice(1).forEach((copy, i) => {
      this.#merged = merge(this.#lastMerged[i], this.#merged, copy);
      this.#lastMerged[i] = snapshot(copy);
    });
  }
}

const isPlain = (value: unknown): value is Record<string, unknown> =>
  value instanceof Object && Object.getPrototypeOf(value) === Object.prototype;

function snapshot(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(snapshot);
  if (!isPlain(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, snapshot(item)]));
}

/**
 * Adds the changes from `saved` to `theirs` to `ours`. In a conflict, `theirs` wins. One statement can change two
 * copies: share.checkpoint.done.push(share.checkpoint.todo.pop()).
 */
function merge(saved: unknown, ours: unknown, theirs: unknown): unknown {
  if (ours === theirs || isDeepStrictEqual(theirs, saved)) return ours;
  if (isDeepStrictEqual(ours, saved)) return theirs;
  if (isPlain(saved) && isPlain(ours) && isPlain(theirs)) {
    for (const key of Object.keys({ ...saved, ...theirs })) {
      ours[key] = merge(saved[key], ours[key], theirs[key]);
      if (ours[key] === undefined) delete ours[key];
    }
    return ours;
  }
  if (Array.isArray(saved) && Array.isArray(ours) && Array.isArray(theirs)) {
    const size = saved.length;
    if (theirs.length < size) ours.splice(0, size, ...theirs);
    else if (ours.length >= size) saved.forEach((item, i) => (ours[i] = merge(item, ours[i], theirs[i])));
    ours.push(...theirs.slice(size));
    return ours;
  }
  return theirs;
}
