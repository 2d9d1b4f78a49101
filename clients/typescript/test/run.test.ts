import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { type Handler, run, type RunOptions, type Share } from "../src/index.js";
import { aborted, eventually, recorder, serve } from "./rig.js";

const program = `
  import { once } from "node:events";
  import { run } from "coordsvc";
  await run(async (share) => {
    console.log("start " + [share.subscription, share.index, share.token].join(" "));
    await once(share.signal, "abort");
    console.log("stop");
  }, "p-{7..7}", { instanceId: "a", drain: 3600 });`;

async function fleet(t: TestContext, ...flags: string[]) {
  const service = await serve(t, ...flags);
  const [running, starts, logger] = [new Map<string, Share>(), [] as string[], recorder()];
  async function start(instanceId: string, work: Handler = (share) => aborted(share.signal), options: RunOptions = {}) {
    const leave = new AbortController();
    const recorded = async (share: Share) => {
      starts.push(`${instanceId} ${running.set(instanceId, share).size}`);
      await work(share).finally(() => running.delete(instanceId));
    };
    const done = run(recorded, "s", {
      url: service.url,
      instanceId,
      drain: 0.2,
      logger,
      signal: leave.signal,
      signals: [],
      ...options,
    });
    t.after(() => leave.abort());
    await service.status(instanceId, "healthy");
    return { leave, done };
  }
  return { ...service, running, starts, logger, start, runs: (id: string) => eventually(() => running.get(id)) };
}

describe("run", { concurrency: true }, () => {
  test("stops at a second signal when there is no successor", async (t) => {
    const service = await serve(t);
    const worker = service.node(program);
    await worker.expect(/start p-7 7 \d+/);
    const unable = { instance_id: "unable", incarnation: "1", can_serve: ["p-7"], cannot: { "p-7": "no" } };
    await service.call("/v1/heartbeats", unable);
    worker.child.kill("SIGINT");
    await worker.expect(/no other worker has room/);
    worker.child.kill("SIGINT");
    await worker.expect(/^stop$/);
    assert.equal(await worker.ended, 0);
  });

  test("lets the next owner wait for a slow stop", async (t) => {
    const [f, mayEnd] = [await fleet(t), new AbortController()];
    const { leave, done } = await f.start("a", () => aborted(mayEnd.signal));
    const share = await f.runs("a");
    await f.start("b");
    leave.abort();
    await f.status("a", "terminated"); // past its deadline
    assert.throws(() => share.check(), { name: "Lost" });
    assert.equal((await f.placement()).phase, "stopping");
    mayEnd.abort();
    await Promise.all([done, f.runs("b")]);
    assert.deepEqual(f.starts, ["a 1", "b 1"]);
  });

  test("gives a failed subscription to another worker", async (t) => {
    const f = await fleet(t);
    await f.start("a", () => Promise.reject(new Error(`no table ${"é".repeat(500)}`)));
    await f.start("b");
    await f.runs("b");
    assert.match((await f.placement()).failure, /^Error: no table é+ \(run\.test\.[jt]s:\d+\)$/);
    assert.deepEqual(f.logger.lines, ["the handler of s failed:"]);
  });

  test("reports progress, and resolves when an operator asks for a drain", async (t) => {
    const f = await fleet(t, "--heartbeat-timeout", "15s");
    const { done } = await f.start("a", (share) => {
      share.progress(3, 1.5);
      return aborted(share.signal);
    });
    const work = await eventually(async () => (await f.placement()).work);
    assert.deepEqual([work.position, work.behind_seconds], [3, 1.5]);
    await f.call("/v1/peers/a/directives", { type: "drain", reason: "a test" });
    await done;
    assert.deepEqual([f.running.size, (await f.peer("a")).status], [0, "terminated"]);
  });

  test("logs an outage once", async (t) => {
    const f = await fleet(t, "--heartbeat-timeout", "3s");
    const network = await f.network();
    await f.start("a", undefined, { url: network.url });
    network.requests = false;
    const outages = () => f.logger.lines.filter((line) => line.includes("does not take heartbeats")).length;
    await eventually(outages);
    network.requests = true;
    await eventually(() => f.logger.lines.includes("coordsvc answers again"));
    assert.equal(outages(), 1);
  });

  test("rejects what can only be a mistake", async (t) => {
    const [{ url }, work] = [await serve(t), async () => {}];
    await assert.rejects(run(work, "p-{9..1}", { url }), { name: "Refused", status: 422, message: /can_serve/ });
    await assert.rejects(run(work, [" "]), /names is empty/);
    await assert.rejects(run(work, "s", { url: "localhost:8080" }), /not a URL/);
  });
});
