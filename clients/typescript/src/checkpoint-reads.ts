import { isDeepStrictEqual } from "node:util";
import { decode, warnOnce } from "./checkpoint-value.js";

/** Each read compares the copies with the saved value, so a step that reads in a loop keeps only its first and last ones. */
const KEPT_AT_EACH_END = 8;

const AMBIGUOUS =
  "a step changed its checkpoint through one read and then used another, which has the change too. To be unambiguous, " +
  "read before you change: const old = share.checkpoint, next = share.checkpoint; next.n += 1; return next";

/**
 * The copies of its checkpoint that a step has read since it began, or since it last saved.
 *
 * Version c0572bf returned a copy for each read, and version 523d3a9 one object for all reads. To serve the steps of
 * both, a read returns a new copy until the step has changed one. From then on, it returns the value with all changes.
 */
export class CheckpointReads {
  #saved: unknown;
  #unchanged: unknown[] = [];
  readonly #changed: unknown[] = [];
  /** The changes of all copies in #changed. */
  #merged: unknown;

  constructor(private readonly warn: (message: string) => void) {}

  read(text: string): unknown {
    this.#collectChanges();
    if (this.#changed.length > 0) {
      warnOnce(AMBIGUOUS, this.warn);
      return this.#merged;
    }
    if (this.#unchanged.length === 0) this.#saved = decode(text);
    if (this.#unchanged.length === 2 * KEPT_AT_EACH_END) this.#unchanged.splice(KEPT_AT_EACH_END, 1);
    const copy = decode(text);
    this.#unchanged.push(copy);
    return copy;
  }

  /** Returns what the step means by saving a value. One of its copies stands for the changes of all. */
  toSave(value: unknown): unknown {
    if (!this.#unchanged.includes(value) && !this.#changed.includes(value)) return value;
    this.#collectChanges();
    if (this.#changed.every((copy) => copy === value)) return value;
    warnOnce(AMBIGUOUS, this.warn);
    return this.#merged;
  }

  #collectChanges(): void {
    for (const copy of this.#unchanged.splice(0)) {
      if (isDeepStrictEqual(copy, this.#saved)) {
        this.#unchanged.push(copy);
        continue;
      }
      this.#merged = this.#changed.length > 0 ? merge(this.#saved, this.#merged, copy) : copy;
      this.#changed.push(copy);
    }
  }
}

const isPlain = (value: unknown): value is Record<string, unknown> =>
  value instanceof Object && Object.getPrototypeOf(value) === Object.prototype;

/**
 * Adds the changes from `saved` to `theirs` to `ours`. In a conflict, `theirs` wins. One statement can change two
 * copies: share.checkpoint.done.push(share.checkpoint.todo.pop()).
 */
function merge(saved: unknown, ours: unknown, theirs: unknown): unknown {
  if (isDeepStrictEqual(theirs, saved)) return ours;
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
