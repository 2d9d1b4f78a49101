import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { watchOwners } from "../src/index.js";
import { eventually, recorder } from "./rig.js";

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
