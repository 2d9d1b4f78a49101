const MAX_REASON = 200;

/** What the service is told about a handler's error: the type, the message and the place. Only the message is shortened. */
export function reasonOf(error: unknown): string {
  const place = error instanceof Error ? placeOf(error) : "";
  return cut(withoutArguments(error), MAX_REASON - Buffer.byteLength(place)) + place;
}

/** The metadata of a program's last notification, if it has not ended in order. */
export type Failure = { stderr?: string; exit_code?: number; interrupted?: true };

export const describeFailure = (error: unknown): Failure => ({ stderr: reasonOf(error).replace(/\s+/g, " ") });

/**
 * The error of `exec` or `execSync` has the command, whose arguments may have a password in a form that the service
 * cannot recognise. A shell's line may begin with variables.
 */
function withoutArguments(error: unknown): string {
  const [, start, program] = /^(Error: Command failed: )(\S*)/.exec(String(error)) ?? [];
  if (!start || program === undefined) return String(error);
  const stderr = String((error as { stderr?: unknown }).stderr ?? "").trim();
  return start + (program.includes("=") ? "sh" : program) + (stderr && `: ${stderr}`);
}

/** Prefers the innermost frame that is in no library. */
function placeOf(error: Error): string {
  const frames = String(error.stack)
    .split("\n")
    .filter((line) => /^\s+at .*:\d+:\d+\)?$/.test(line));
  const frame = frames.find((line) => !/node_modules|[ (]node:/.test(line)) ?? frames[0];
  const found = /([^\s(/\\]{1,60}:\d+):\d+\)?$/.exec(frame ?? "");
  return found ? ` (${found[1] ?? ""})` : "";
}

function cut(text: string, bytes: number): string {
  const encoded = Buffer.alloc(bytes); // this replaces half a surrogate pair, which the service would refuse
  return encoded.toString("utf8", 0, encoded.write(text));
}
