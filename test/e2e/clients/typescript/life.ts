// A whole life of two workers of the guide: beat, drain, claim, assignment, election. The first argument is the service.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker, connect } from "./worker.js";

const servers = ["http://127.0.0.1:1", process.argv[2]!]; // the first one is down, the second is asked
const api = connect(servers);

async function eventually(what: string, holds: () => Promise<boolean>) {
  for (const end = Date.now() + 20_000; Date.now() < end; await sleep(50)) {
    if (await holds()) return;
  }
  assert.fail(what);
}

const begun: number[] = [];
const given: string[] = [];
const old = new Worker(servers, { group: "ts", instance_id: "old", subscriptions: ["invoices"] });
const next = new Worker(servers, { group: "ts", instance_id: "new", subscriptions: ["shipping"], labels: { version: "2" } }, {
  begin: (claim) => void begun.push(claim.fencing_token),
  take: (assignment) => void given.push(...assignment.subscriptions),
});
old.start();
next.start();
await eventually("both are healthy", async () => {
  const { data } = await api.GET("/v1/peers", { params: { query: { group: "ts", status: ["healthy"] } } });
  return data?.total === 2;
});

// An election, by hand.
const at = { params: { path: { name: "report" } } };
const won = await api.POST("/v1/elections/{name}/acquire", { ...at, body: { identity: "old", ttl_seconds: 30 } });
assert.equal(won.data?.is_leader, true);
const lost = await api.POST("/v1/elections/{name}/acquire", { ...at, body: { identity: "new", ttl_seconds: 30 } });
assert.deepEqual([lost.data?.is_leader, lost.data?.current_leader], [false, "old"]);
const term = { identity: "old", epoch: won.data!.epoch };
assert.equal((await api.POST("/v1/elections/{name}/renew", { ...at, body: term })).data?.epoch, term.epoch);
assert.equal((await api.POST("/v1/elections/{name}/release", { ...at, body: term })).data?.state, "released");

// The old one leaves and works on; the new one claims and must wait; then it may begin.
let finish = () => {};
const working = new Promise<void>((done) => (finish = done));
const left = old.drain(20, () => working);
await eventually("it drains", async () => {
  const { data } = await api.GET("/v1/peers/{instance_id}", { params: { path: { instance_id: "old" }, query: { group: "ts" } } });
  return data?.status === "draining";
});
const claim = await next.claim("invoices");
assert.equal(claim?.ready, false);
const stranger = await api.POST("/v1/claims", { body: { group: "ts", instance_id: "old", subscription: "invoices" } });
assert.equal(stranger.error?.status, 409);
assert.equal(begun.length, 0);
finish();
await left;
await eventually("it begins", async () => begun.length === 1);
assert.equal(begun[0], claim?.fencing_token);
await eventually("the orphan is taken over", async () => {
  const { data } = await api.GET("/v1/claims/{id}", { params: { path: { id: claim!.id } } });
  return data?.state === "done";
});

// An assignment is taken and acknowledged.
const made = await api.POST("/v1/assignments", { body: { group: "ts", target_instance_id: "new", subscriptions: ["returns"] } });
await eventually("it is acknowledged", async () => {
  const { data } = await api.GET("/v1/assignments/{id}", { params: { path: { id: made.data!.id } } });
  return given[0] === "returns" && (data?.state === "acknowledged" || data?.state === "covered");
});
await next.drain(5, async () => {});
const gone = await api.GET("/v1/peers", { params: { query: { group: "ts", status: ["terminated"] } } });
assert.equal(gone.data?.total, 2);
console.log("a whole life");
