import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { test } from "node:test";
import { Unreachable } from "../src/errors.js";
import { Service } from "../src/service.js";

test("Service gives up all silent connections after one timeout", async (t) => {
  const together: http.ServerResponse[] = [];
  const silent = new Set<Socket>();
  const server = http.createServer((request, response) => {
    if (silent.has(request.socket)) return;
    if (request.url !== "/together") return void response.end('{"epoch": 1}');
    silent.add(request.socket);
    if (together.push(response) === 3) for (const each of together) each.end('{"epoch": 1}');
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const service = new Service({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  await Promise.all([1, 2, 3].map(() => service.call("/together", undefined, { timeout: 30 })));
  await assert.rejects(service.call("/", undefined, { timeout: 0.1 }), Unreachable);
  assert.deepEqual(await service.call("/", undefined, { timeout: 3 }), { epoch: 1 });
});
