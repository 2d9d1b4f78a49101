import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import tls from "node:tls";
import { Unreachable } from "../src/errors.js";
import { clock, Service } from "../src/service.js";
import { directory, serve } from "./rig.js";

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

test("Service asks no further replica after until", async (t) => {
  const service = new Service({ url: ["http://127.0.0.1:1", (await serve(t)).url] });
  await assert.rejects(service.call("/v1/peers", undefined, { until: clock() }), Unreachable);
  await service.call("/v1/peers", undefined, { until: clock() + 60, timeout: 30 });
});

test("Service parses its certificates again only when the agent's options change", async (t) => {
  const caFile = join(directory(), "ca.pem");
  writeFileSync(caFile, tls.rootCertificates.join("\n"));
  const withoutTLS = await serve(t);
  const parsing = t.mock.method(tls, "createSecureContext");
  const service = new Service({ url: withoutTLS.url.replace("http:", "https:"), caFile });
  for (let i = 0; i < 3; i++) await assert.rejects(service.call("/"), Unreachable);
  assert.equal(parsing.mock.callCount(), 1);
  https.globalAgent.options.minVersion = "TLSv1.3";
  t.after(() => delete https.globalAgent.options.minVersion);
  await assert.rejects(service.call("/"), Unreachable);
  assert.equal(parsing.mock.calls[1]?.arguments[0]?.minVersion, "TLSv1.3");
});
