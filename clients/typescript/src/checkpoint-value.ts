const MAX_BYTES = 1 << 10;

/** The strings and numbers of JSON. */
const LITERALS = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;

type Fields = Record<string, unknown>;

const warned = new Set<string>();

/** Logs each message only once in a process. */
export function warnOnce(message: string, warn: (message: string) => void): void {
  if (!warned.has(message)) warn(message);
  warned.add(message);
}

/**
 * JSON would turn NaN, an infinity or an invalid Date into null, and the next step would start from nothing. So if the
 * last checkpoint has a value in that place, all of it stays: a mix of the two could skip work.
 */
export function encode(value: unknown, last: string, warn: (message: string) => void): string {
  const paths = new Map<unknown, string[]>();
  let erases = false;
  function replace(this: Fields, key: string, part: unknown): unknown {
    const given = this[key];
    const path = paths.get(this)?.concat(key) ?? [];
    if ((typeof given === "number" || given instanceof Date) && !Number.isFinite(Number(given))) {
      warnOnce(
        `a checkpoint has ${given}, which JSON lacks; where that would erase a value, the last checkpoint stays`,
        warn,
      );
      erases ||= (path.reduce((old, name) => old?.[name], JSON.parse(last)) ?? null) !== null;
      return null;
    }
    const type = Object(given) === given ? (Object.getPrototypeOf(given)?.constructor?.name ?? "Object") : "Object";
    if (type !== "Object" && type !== "Array") {
      warnOnce(`a checkpoint has a ${type}, which will come back as plain JSON; convert it yourself`, warn);
    }
    paths.set(part, path);
    return part;
  }
  const text = JSON.stringify(value, replace) ?? "null";
  if (erases) return last;
  const size = Buffer.byteLength(text);
  if (size > MAX_BYTES) throw new RangeError(`the checkpoint has ${size} bytes of JSON; it may have ${MAX_BYTES}`);
  return text;
}

/** Throws instead of rounding a whole number, which could skip work. */
export function decode(text: string): unknown {
  for (const literal of text.match(LITERALS) ?? []) {
    if (/^-?\d{16,}$/.test(literal) && String(Number(literal)) !== literal) {
      throw new RangeError(`the checkpoint's ${literal} would be rounded to ${Number(literal)}; store it as a string`);
    }
  }
  return JSON.parse(text) ?? undefined;
}
