import assert from "node:assert/strict";
import { test } from "node:test";
import { type Share, tryStep } from "../src/index.js";

class Cursor {
  readonly #after = 1;
  get after(): number {
    return this.#after;
  }
}

test("what JSON lacks keeps the last value, with one warning", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  for (const [checkpoint, result, wanted, warnings] of [
    [6, Math.max(), 6, 1],
    [undefined, Math.max(), undefined, 0],
    [{ at: ["a", 9] }, { at: ["b", NaN] }, { at: ["a", 9] }, 1],
    [{ id: 1, until: null }, { id: 2, until: NaN }, { id: 2, until: null }, 0],
    [1, [2 ** 62, 1e21, 0.1 + 0.2, { constructor: null }], [2 ** 62, 1e21, 0.1 + 0.2, { constructor: null }], 0],
  ]) {
    warn.mock.resetCalls();
    assert.deepEqual((await tryStep(() => result, { checkpoint })).checkpoint, wanted);
    assert.equal(warn.mock.callCount(), warnings);
  }
});

for (const [result, message] of [
  [{ seen: new Set(["a"]) }, /checkpoint\.seen is a Set.*\[\.\.\.set\]/],
  [{ by: [new Map([[1, 2]])] }, /checkpoint\.by\.0 is a Map.*fromEntries/],
  [new Date(0), /checkpoint is a Date.*getTime/],
  [{ next: new URL("http://a.example/") }, /checkpoint\.next is a URL/],
  [new Cursor(), /checkpoint is a Cursor.*a plain object/],
  [{ id: 1n }, /checkpoint\.id is a BigInt.*String/],
] as const) {
  test(`a step fails if ${message.source}`, async () => {
    await assert.rejects(
      tryStep(() => result),
      { message },
    );
  });
}

function count(share: Share): unknown {
  (share.checkpoint as { n: number }).n++;
  return share.checkpoint;
}

test("a checkpoint that a step changes in place counts if the step returns it", async () => {
  assert.deepEqual((await tryStep(count, { checkpoint: { n: 1 } })).checkpoint, { n: 2 });
  assert.deepEqual((await tryStep((share) => void count(share), { checkpoint: { n: 1 } })).checkpoint, { n: 1 });
});
