import assert from "node:assert/strict";
import { test } from "node:test";
import { serve } from "./rig.js";

for (const [work, intent, says] of [
  ["process.exit(0)", "graceful", /^{}$/],
  ["process.exit(3)", "health_failure", /"exit_code":3/],
  ["new Promise(() => Promise.reject(new RangeError('stray')))", "health_failure", /RangeError: stray/],
] as const) {
  test(`watch reports the end of its process after ${work}`, async (t) => {
    const service = await serve(t);
    await service.node(`import { watch } from "coordsvc"; await watch(() => ${work}, "s", { instanceId: "a" })`).ended;
    const { status, shutdown } = await service.call("/v1/peers/a");
    assert.deepEqual([status, shutdown.intent], ["terminated", intent]);
    assert.match(JSON.stringify(shutdown.metadata), says);
  });
}
