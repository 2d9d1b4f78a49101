// A real service, a network that can fail, and worker processes.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

export const root = fileURLToPath(new URL("../..", import.meta.url));
export const binary = process.env.COORDSVC_BINARY ?? join(root, "../../bin/coordsvc");

export async function eventually<T>(condition: () => T | Promise<T>): Promise<NonNullable<T>> {
  for (const deadline = Date.now() + 60_000; ; await sleep(10)) {
    const value = await condition();
    if (value) return value;
    assert.ok(Date.now() < deadline, `never held: ${condition.toString()}`);
  }
}

/** A real duration counts only under `make timed`. */
export function within(milliseconds: number, since: number): void {
  const took = Date.now() - since;
  assert.ok(took < milliseconds || process.env.TIMED !== "yes", `it took ${took} ms`);
}

export const aborted = async (signal: AbortSignal): Promise<unknown> => signal.aborted || once(signal, "abort");

export function recorder(): { warn(message: string): void; lines: string[] } {
  const lines: string[] = [];
  return { lines, warn: (message) => void lines.push(message) };
}

const scratch = mkdtempSync(join(tmpdir(), "coordsvc-test-"));
process.once("exit", () => rmSync(scratch, { recursive: true, force: true }));
export const directory = (): string => mkdtempSync(join(scratch, "d"));

export function start(t: TestContext, command: string, args: string[], env: object = {}) {
  const child = spawn(command, args, { cwd: root, env: { PATH: process.env.PATH, ...env } });
  const ended = once(child, "close").then(([code]) => code as number | null);
  const lines: string[] = [];
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", (line) => lines.push(line));
  t.after(() => child.kill("SIGKILL") && ended);
  const expect = (pattern: RegExp) => eventually(() => lines.map((line) => pattern.exec(line)).find(Boolean));
  return { child, lines, ended, expect };
}

export async function serve(t: TestContext, ...flags: string[]) {
  const args = ["serve", "--listen", "127.0.0.1:0", "--data-dir", directory(), "--log-format", "text"];
  args.push("--heartbeat-timeout", "1h", ...flags);
  const port = Number((await start(t, binary, args).expect(/\blisten=127\.0\.0\.1:(\d+)/))[1]);
  const url = `http://127.0.0.1:${port}`;
  const call = async (path: string, body?: object, method = body ? "POST" : "GET"): Promise<any> =>
    (
      await fetch(url + path, { method, body: JSON.stringify(body), headers: { "Content-Type": "application/json" } })
    ).json();
  return {
    url,
    call,
    peer: (id: string) => call(`/v1/peers/${id}`),
    status: (id: string, status: string) => eventually(async () => (await call(`/v1/peers/${id}`)).status === status),
    placement: async () => (await call("/v1/workloads/default/subscriptions")).items[0],
    node: (script: string) =>
      start(t, process.execPath, ["--input-type=module", "-e", script], { COORDSVC_SERVER: url }),
    network: () => network(t, port),
  };
}

/** A TCP proxy. `requests` and `answers` say which directions pass; the rest vanishes. */
async function network(t: TestContext, port: number) {
  const sockets: net.Socket[] = [];
  const drop = () => sockets.splice(0).forEach((s) => s.destroy());
  const state = { url: "", requests: true, answers: true, sockets, drop };
  const server = net.createServer((client) => {
    const service = net.connect(port, "127.0.0.1");
    sockets.push(client, service);
    for (const [from, to, direction] of [
      [client, service, "requests"],
      [service, client, "answers"],
    ] as const) {
      from.on("data", (data) => state[direction] && to.write(data));
      from.on("error", () => {}).on("close", () => state[direction] && to.end());
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  state.url = `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
  t.after(() => server.close() && state.drop());
  return state;
}
