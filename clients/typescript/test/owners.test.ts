import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { run, watchOwners } from "../src/index.js";
import { aborted, eventually, recorder, serve } from "./rig.js";

test("watchOwners waits for another owner, ignores an older map, and outlasts an outage", async (t) => {
  const waiting: http.ServerResponse[] = [];
  const server = http.createServer((_, response) => waiting.push(response)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const owners = watchOwners({ url, logger: recorder() });
  t.after(() => {
    owners.close();
    server.close().closeAllConnections();
  });
  /** Returns when the watch has taken the answer, and asks again. */
  async function answer(status: number, version: number, address: string): Promise<void> {
    const response = await eventually(() => waiting.shift());
    response.writeHead(status, { "Content-Type": "application/json" });
    response.end(JSON.stringify({ version, owners: [{ instance_id: "w", address, subscriptions: ["s"] }] }));
    await eventually(() => waiting.length);
  }

  await answer(200, 5, "one");
  const other = owners.of("s", { not: "one" });
  await answer(200, 4, "older");
  assert.equal(await owners.of("s"), "one");
  await answer(502, 9, "proxy");
  assert.equal(await owners.of("s"), "one");
  await answer(200, 6, "two");
  assert.equal(await other, "two");
});

test("watchOwners reaches the only replica that answers", async (t) => {
  const [service, stop] = [await serve(t), new AbortController()];
  const options = { url: service.url, labels: { address: "one" }, signal: stop.signal, drain: 0, logger: recorder() };
  const running = run((share) => aborted(share.signal), "s", options);
  const owners = watchOwners({ url: ["http://127.0.0.1:1", "http://127.0.0.1:2", service.url], logger: recorder() });
  try {
    assert.equal(await owners.of("s"), "one");
  } finally {
    owners.close();
    stop.abort();
    await running;
  }
});
