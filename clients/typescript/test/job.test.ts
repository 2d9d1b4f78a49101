import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { describe, test } from "node:test";
import { job } from "../src/index.js";
import { eventually, recorder, serve, start } from "./rig.js";

const lastRun = async (service: Awaited<ReturnType<typeof serve>>) =>
  (await service.call("/v1/groups/default/subscriptions/backup")).job.runs[0];

describe("job", () => {
  test("succeeds only if its work does, and passes the outcome on", async (t) => {
    const service = await serve(t);
    const options = { url: service.url, nextRunWithin: 3600 };
    const condition = async () => (await service.call("/v1/groups/default")).health.reason;
    await assert.rejects(
      job("backup", options, () => Promise.reject(new Error("disk full"))),
      /disk full/,
    );
    assert.match(await condition(), /in trouble/);
    assert.equal(await job("backup", options, () => 7), 7);
    assert.match(await condition(), /idle/);
  });

  test("names a failed command without its arguments", async (t) => {
    const service = await serve(t);
    const options = { url: service.url, nextRunWithin: 3600 };
    await assert.rejects(job("backup", options, () => execSync("false -psecret\nfalse -psecret")));
    assert.match((await lastRun(service)).stderr, /^Error: Command failed: false \(job.test.js:\d+\)$/);
  });

  for (const [work, result] of [
    ["process.exit(0)", "succeeded"],
    ["process.exit(3)", "failed"],
    ["process.exitCode = 3", "failed"],
    ["new Promise(() => {})", "failed"],
    [
      "process.on('SIGTERM', () => process.exit(0)), process.kill(process.pid), timers.promises.setTimeout(1e6)",
      "interrupted",
    ],
  ]) {
    test(`has ${result} in CommonJS after ${work}`, async (t) => {
      const service = await serve(t);
      const script = `require("./built/commonjs").job("backup", { nextRunWithin: 3600 }, () => (${work}))`;
      await start(t, process.execPath, ["-e", script], { COORDSVC_SERVER: service.url }).ended;
      assert.equal((await lastRun(service)).result, result);
    });
  }

  test("repeats its result through an outage", async (t) => {
    const service = await serve(t);
    const network = await service.network();
    await job("backup", { url: network.url, nextRunWithin: 3600, logger: recorder() }, async () => {
      await eventually(async () => (await service.call("/v1/groups")).total);
      network.requests = false;
      setTimeout(() => (network.requests = true), 1500);
    });
    assert.match((await service.call("/v1/groups/default")).health.reason, /idle/);
  });

  test("runs and ends although its reports are refused", async (t) => {
    const [service, logger] = [await serve(t), recorder()];
    const options = { url: service.url, nextRunWithin: 3600, logger };
    await job("x".repeat(300), options, () => eventually(() => logger.lines.length));
    assert.match(logger.lines.at(-1)!, /refused the run's result/);
  });

  test("names a wrong period", async () => {
    await assert.rejects(
      job("backup", { nextRunWithin: NaN }, () => 0),
      /nextRunWithin/,
    );
  });
});
