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

const INSTEAD: Record<string, string> = {
  Date: "date.getTime()",
  Set: "[...set]",
  Map: "Object.fromEntries(map)",
  BigInt: "String(number)",
};

/** JSON empties a Set or a Map, drops private fields, and turns a Date into a string, with which no Date compares. */
function refuseMisread(value: unknown, path: string[]): void {
  if (typeof value !== "bigint" && (typeof value !== "object" || value === null)) return;
  const type: string = Object.getPrototypeOf(value)?.constructor?.name ?? "Object";
  if (type === "Object" || type === "Array") return;
  const field = ["checkpoint", ...path].join(".");
  const instead = INSTEAD[type] ?? "a string, a number, an array or a plain object";
  throw new TypeError(`${field} is a ${type}, which would not come back as one; write ${instead}`);
}

/**
 * JSON would turn NaN or an infinity into null, and the next step would start from nothing. So if the
 * last checkpoint has a value in that place, all of it stays: a mix of the two could skip work.
 */
export function encode(value: unknown, last: string, warn: (message: string) => void): string {
  const paths = new Map<unknown, string[]>();
  let erases = false;
  function replace(this: Fields, key: string, part: unknown): unknown {
    const given = this[key];
    const path = paths.get(this)?.concat(key) ?? [];
    refuseMisread(given, path);
    if (typeof given === "number" && !Number.isFinite(given)) {
      warnOnce(
        `a checkpoint has ${given}, which JSON lacks; where that would erase a value, the last checkpoint stays`,
        warn,
      );
      erases ||= (path.reduce((old, name) => old?.[name], JSON.parse(last)) ?? null) !== null;
      return null;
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
