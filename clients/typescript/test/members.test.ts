import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { add, remove, run, sync } from "../src/index.js";
import { aborted, eventually, serve } from "./rig.js";

test("sync makes a range equal to a table", async (t) => {
  const where = { url: ["http://127.0.0.1:1", (await serve(t)).url], group: "eu/pollers" };
  await add("other", undefined, where);
  const table = new Map<string, unknown>(Array.from({ length: 1100 }, (_, n) => [`t &${n}`, { n }]));
  assert.deepEqual(await sync("t &{..}", table, where), { added: 1100, changed: 0, removed: 0 });
  table.delete("t &999");
  table.set("t &1", null);
  assert.deepEqual(await sync("t &{..}", Object.fromEntries(table), where), { added: 0, changed: 1, removed: 1 });
  const withInvalid = new Map<string, unknown>([...table, ["t &2", "x".repeat(2000)], ["t &3", 1n], ["t &4", 0]]);
  await assert.rejects(sync("t &{..}", withInvalid.set("T", 0), where), /all rows but "T", "t &3", "t &2"/);
  assert.deepEqual(await sync("t &{..}", table, where), { added: 0, changed: 1, removed: 0 }, "only t &4 had changed");
  await assert.rejects(sync("t &{..}", {}, where), /1099 of 1099/);
  await assert.rejects(sync("t &*", {}, where), /not an open range/);
  await assert.rejects(sync("t &{..}", { u: 1 }, where), /outside/);
  await assert.rejects(sync("{..}", ["a"] as never, where), /is a list/);
  assert.equal((await sync("t &{..}", {}, { ...where, force: true })).removed, 1099);
  assert.equal((await remove("other", where)).removed, 1);
});

test("sync spares a mistyped member, and replaces one of a full group", async (t) => {
  const dir = await mkdtemp(`${tmpdir()}/coordsvc-`);
  t.after(() => rm(dir, { recursive: true }));
  await writeFile(`${dir}/config.yaml`, "groups: {default: {max_names: 4}}");
  const { url } = await serve(t, "--config", `${dir}/config.yaml`);
  await sync("t-{..}", { "t-a": 1, "t-b": 1, "t-c": 1, "t-old": 1 }, { url });
  await assert.rejects(sync("t-{..}", { "\ufeff T-a": 1, "t-b\r": 1, "t-c": 1, "t-new": 1 }, { url }), /T-a/);
  assert.equal((await remove(["t-a", "t-b", "t-c", "t-new"], { url })).removed, 4);
});

test("sync waits out the rate limit", async (t) => {
  const { url } = await serve(t, "--rate-limit", "1");
  const table = new Map(Array.from({ length: 201 }, (_, n) => [`t-${n}`, n]));
  assert.equal((await sync("t-{..}", table, { url })).added, 201);
});

test("a handler gets its config, and restarts with a new one", async (t) => {
  const { url } = await serve(t);
  const configs: unknown[] = [];
  const leave = new AbortController();
  const running = run(
    async (share) => {
      configs.push(share.config);
      await aborted(share.signal);
    },
    "t-{..}",
    { url, signals: [], signal: leave.signal },
  );
  for (const [i, config] of [{ n: 1 }, false, undefined].entries()) {
    await add("t-1", config, { url });
    await eventually(() => configs.length > i);
  }
  assert.deepEqual(configs, [{ n: 1 }, false, undefined]);
  await remove("t-1", { url });
  leave.abort();
  await running;
});
