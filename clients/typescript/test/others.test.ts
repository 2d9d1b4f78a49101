import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { getEventListeners, once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { describe, test } from "node:test";
import { Elector, verify, Worker } from "../src/index.js";
import { aborted, binary, directory, eventually, recorder, root, serve, within } from "./rig.js";

// One at a time: a test that waits for openssl blocks the event loop, and the others' requests would time out.
describe("Worker", () => {
  test("passes a replica that hangs, and ends within a second when all do", async (t) => {
    const [service, logger] = [await serve(t), recorder()];
    const [first, second] = [await service.network(), await service.network()];
    first.requests = false;
    const worker = await Worker.start({ url: `${first.url}/ , ${second.url}`, instanceId: "a", logger });
    t.after(() => worker.close());
    assert.deepEqual([(await service.peer("a")).status, logger.lines], ["healthy", []]);
    second.answers = false;
    const began = Date.now();
    await worker.close();
    within(1900, began);
  });

  test("counts its messages", async (t) => {
    const service = await serve(t);
    await service.call("/v1/workloads/default", { subscriptions: [], alert_after_seconds: 1 }, "PUT");
    const worker = await Worker.start({ url: service.url, serves: "invoices", logger: recorder() });
    t.after(() => worker.close());
    for (let n = 0; n < 11; n++) worker.countMessage({ failed: n > 0 });
    await eventually(async () => JSON.stringify(await service.call("/v1/incidents")).includes("10 of 11 messages"));
  });

  test("causes no warning of a leak while many heartbeats are open", async (t) => {
    const service = await serve(t, "--heartbeat-timeout", "1s");
    const network = await service.network();
    const warnings = t.mock.method(process, "emitWarning");
    const url = Array.from({ length: 20 }, (_, i) => network.url.replace("//", `//replica-${i}@`));
    const worker = await Worker.start({ url, logger: recorder() });
    network.requests = false;
    const port = Number(new URL(network.url).port);
    await eventually(() => network.sockets.filter((s) => !s.destroyed && s.localPort === port).length > 11);
    await worker.close();
    assert.equal(warnings.mock.callCount(), 0);
  });

  test("logs a refusal that comes after the start, and retries", async (t) => {
    const [service, logger] = [await serve(t, "--max-labels", "0"), recorder()];
    const network = await service.network();
    network.requests = false;
    const worker = await Worker.start({ url: network.url, labels: { version: "1" }, logger });
    network.requests = true;
    await eventually(() => logger.lines.some((line) => line.includes("labels")));
    await worker.close();
  });

  test("calls onLost only after start has returned", async (t) => {
    const service = await serve(t, "--heartbeat-timeout", "1h");
    await service.call("/v1/heartbeats", { instance_id: "a", incarnation: "1", subscriptions: ["s"] });
    await service.call("/v1/shutdowns", { instance_id: "a", incarnation: "1", intent: "graceful", finished: true });
    await service.call("/v1/heartbeats", { instance_id: "b" });
    await service.call("/v1/claims", { instance_id: "b", subscription: "s" });
    await service.call("/v1/heartbeats", { instance_id: "b", subscriptions: ["s"] });
    const options = { url: service.url, instanceId: "a", serves: "s", logger: recorder() };
    const worker: Worker = await Worker.start({ ...options, onLost: () => worker.drain() });
    await aborted(worker.draining);
    await worker.close();
  });

  test("has an id of its own beside another in the process, and names overdue work", async (t) => {
    const [service, logger] = [await serve(t), recorder()];
    const start = (serves: string) => Worker.start({ url: service.url, group: "twins", serves, drain: 0, logger });
    const workers = await Promise.all([start("a"), start("b")]);
    assert.equal((await service.call("/v1/peers?group=twins")).total, 2);
    workers[1].drain();
    await eventually(() => logger.lines.length);
    await Promise.all(workers.map((worker) => worker.close()));
    assert.deepEqual(logger.lines, ["the drain of 0 s is over; still waiting for the work to stop: b"]);
  });

  test("uses TLS and a token", async (t) => {
    const [certificate, key, tokens] = [
      join(directory(), "crt"),
      join(directory(), "key"),
      join(directory(), "t.yaml"),
    ];
    const subject = [
      "-subj",
      "/CN=test",
      "-addext",
      "subjectAltName=IP:127.0.0.1",
      "-keyout",
      key,
      "-out",
      certificate,
    ];
    execFileSync(
      "openssl",
      ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", ...subject],
      { stdio: "pipe" },
    );
    const printed = execFileSync(binary, ["token", "new", "--auth-file", tokens, "--name", "w", "--scope", "worker"], {
      stdio: "pipe",
    });
    const service = await serve(t, "--tls-cert-file", certificate, "--tls-key-file", key, "--auth-file", tokens);
    const options = { url: service.url.replace("http:", "https:"), caFile: certificate, logger: recorder() };
    await assert.rejects(Worker.start(options), { status: 401, type: "unauthenticated" });
    const token = `${printed.toString().trim().split(/\s/).pop()}\r\n`;
    await (await Worker.start({ ...options, token })).close();
    const tokenFile = join(directory(), "token");
    writeFileSync(tokenFile, `\ufeff${token}`);
    const worker = await Worker.start({ ...options, tokenFile });
    assert.equal(options.logger.lines.length, 0);
    writeFileSync(tokenFile, "replaced");
    worker.serves = ["s"];
    await eventually(() => options.logger.lines.some((line) => line.includes("401 unauthenticated")));
    await worker.close();
    writeFileSync(tokenFile, token);
    const candidate = new Elector("e", { ...options, tokenFile, ttl: 1 });
    const terms: number[] = [];
    const standing = candidate.run(async (term) => {
      if (terms.push(term.token) > 1) return;
      writeFileSync(tokenFile, "");
      await aborted(term.signal);
    });
    await eventually(() => options.logger.lines.some((line) => line.includes("candidate; retrying: 401")));
    writeFileSync(tokenFile, token);
    await standing;
  });
});

describe("Elector", { concurrency: true }, () => {
  test("treats an error that its stop has caused as a stop, under any name", async (t) => {
    const [service, leave] = [await serve(t), new AbortController()];
    await new Elector("a/b ü?", { group: "g&h", url: service.url }).run(async (term) => {
      leave.abort();
      throw new Error("query cancelled", { cause: term.signal.reason });
    }, leave);
    const [{ name, state }] = (await service.call("/v1/elections?group=g%26h")).items;
    assert.deepEqual([name, state], ["a/b ü?", "released"]);
  });

  test("adds no listener to a signal that many candidates may share", async (t) => {
    const service = await serve(t);
    const { signal } = new AbortController();
    let listeners: unknown[] | undefined;
    await new Elector("e", { url: service.url }).run(
      async () => {
        listeners = getEventListeners(signal, "abort");
      },
      { signal },
    );
    assert.deepEqual(listeners, []);
  });

  test("leaves no request open at a replica that hangs", async (t) => {
    const service = await serve(t);
    const network = await service.network();
    network.requests = false;
    const { epoch } = await service.call("/v1/elections/e/acquire", { identity: "rival", ttl_seconds: 600 });
    const program = service.node(`
      import { Elector } from "coordsvc";
      await new Elector("e", { url: "${service.url},${network.url}", ttl: 600 }).run(async () => {});`);
    await eventually(() => network.sockets.length);
    await service.call("/v1/elections/e/release", { identity: "rival", epoch });
    const released = Date.now();
    assert.equal(await program.ended, 0);
    within(8000, released);
  });

  test("ends with its function, and the next leads before its lease ends", { timeout: 120_000 }, async (t) => {
    const { url } = await serve(t);
    const leads = [() => Promise.reject(new Error("no report")), async () => {}, async () => {}];
    const results = await Promise.allSettled(leads.map((lead) => new Elector("e", { url, ttl: 600 }).run(lead)));
    assert.deepEqual(
      results.map(({ status }) => status),
      ["rejected", "fulfilled", "fulfilled"],
    );
    assert.throws(() => new Elector("e", { ttl: NaN }), /give 1 to 3600/);
  });

  test("knows by its own clock that a blocked loop has cost the term", async (t) => {
    await (
      await serve(t)
    )
      .node(
        `
      import { Elector } from "coordsvc";
      const elector = new Elector("e", { ttl: 1 });
      await elector.run(async (term) => {
        while (elector.isLeader);
        try { term.check(); } catch (error) { console.log(error.name); process.exit(); }
      });`,
      )
      .expect(/^Lost$/);
  });
});

test("verify accepts a real delivery and nothing else", async (t) => {
  const [service, receiver] = [await serve(t), http.createServer()];
  await once(receiver.listen(0, "127.0.0.1"), "listening");
  t.after(() => receiver.close().closeAllConnections());
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  const { id, secret } = await service.call("/v1/webhooks", { url, event_types: ["peer.*"] });
  const rotated = await service.call(`/v1/webhooks/${id}/rotate-secret`, {});
  const [[request]] = await Promise.all([
    once(receiver, "request"),
    service.call("/v1/heartbeats", { instance_id: "wörker" }),
  ]);
  const [body, headers] = [await buffer(request), request.headers];
  assert.equal(verify(body, headers, secret).data.instance_id, "wörker");
  const delivery = verify(body.toString(), new Headers(headers), `${rotated.secret}\n`);
  assert.deepEqual([delivery.type, typeof delivery.timestamp], ["peer.joined", "string"]);
  assert.throws(() => verify(`${body.toString()} `, headers, secret), /no signature matches/);
  assert.throws(() => verify(body, headers, `whsec_${"A".repeat(32)}`), /no signature matches/);
  assert.throws(() => verify(body, { ...headers, "webhook-timestamp": "1" }, secret), /more than 300 s/);
  assert.throws(() => verify(body, {}, secret), /webhook-id is missing/);
  assert.throws(() => verify(JSON.parse(body.toString()), headers, secret), /raw bytes/);
  assert.throws(() => verify(body, headers, ""), /the secret is not/);
});

test("the examples of the README run and end in silence", async (t) => {
  const service = await serve(t);
  const blocks = [...readFileSync(join(root, "README.md"), "utf8").matchAll(/```js\n(.*?)```/gs)].map(
    (found) => found[1] ?? "",
  );
  assert.equal(blocks.length, 5);
  for (const [block, program] of blocks.map((each) => [each, service.node(each)] as const)) {
    await program.expect(/working on/);
    if (!/Elector|job\(/.test(block)) program.child.kill("SIGTERM");
    assert.deepEqual([await program.ended, program.lines.filter((line) => !line.startsWith("working on"))], [0, []]);
  }
});

test("an Elector stands again after a leader that follows isLeader", async (t) => {
  const service = await serve(t);
  const elector = new Elector("e", { url: service.url, ttl: 1, logger: recorder() });
  const epochs: number[] = [];
  await elector.run(async (term) => {
    epochs.push(term.token);
    while (epochs.length === 1 && elector.isLeader); // it blocks the renewals
  });
  assert.ok(epochs[1]! > epochs[0]!);
});
