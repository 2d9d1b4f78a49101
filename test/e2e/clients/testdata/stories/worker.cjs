// The TypeScript package's worker for coordsvc worker-check. Its argument is one of the kinds at the end.
const { once } = require("node:events");
const { readFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { Elector, run, step, Worker } = require("coordsvc");

async function work(share) {
  console.log("coordsvc-check: start", share.subscription);
  await once(share.signal, "abort");
  await sleep(1000 * process.env.COORDSVC_WORKER_STOP_SECONDS);
  console.log("coordsvc-check: stop", share.subscription);
}

async function preparing(share) {
  await share.own();
  share.ready();
  await work(share);
}

/** Obeys the file that ORDERS names. */
async function staged(share) {
  try {
    console.log("early token", share.token);
  } catch {
    console.log("token", String(await share.own()));
  }
  share.load(2.5);
  share.load(NaN);
  for (let order; order !== "fail"; order = readFileSync(process.env.ORDERS, "utf8")) {
    if (order === "ready") share.ready();
    if (order === "report") share.progress(0, 0);
    await sleep(100, undefined, { signal: share.signal });
  }
}

/** With COORDSVC_WORKER_STOP_SECONDS, a step lasts until it is asked to stop. */
async function count(share) {
  const last = share.checkpoint ?? 0;
  console.log(`coordsvc-check: from ${share.subscription} ${last}`);
  console.log("coordsvc-check: start", share.subscription);
  const slowly = Number(process.env.COORDSVC_WORKER_STOP_SECONDS);
  if (slowly) {
    await share.sleep(600);
    console.log("coordsvc-check: asked", share.subscription, share.stopping.reason);
    await sleep(1000 * slowly, undefined, { signal: share.signal });
  }
  console.log("coordsvc-check: stop", share.subscription);
  return last + 1;
}

async function turn() {
  console.log("enter");
  await sleep(300);
  console.log("leave");
}

async function load(share) {
  await turn();
  await share.own();
  share.ready();
  await share.sleep(600);
}

const terminated = new AbortController();
process.once("SIGTERM", () => terminated.abort());
const { signal } = terminated;

const kinds = {
  placed: () => run(work, ["s-{0..1}", "t-{..}"]),
  "two groups": () => Promise.all([run(work, "s"), run(work, "s", { group: "other" })]),
  preparing: () => run(preparing, "s", { staged: true }),
  staged: () => run(staged, "s", { staged: true, onReady: (ready) => console.log(`ready ${ready}`) }),
  stepping: () => run(step(count, { every: 3 }), "s"),
  "limited steps": () => run(step(turn, { atOnce: 2 }), "s-{0..5}"),
  "limited loads": () => run(load, "s-{0..5}", { staged: true, atOnce: 2 }),
  elected: () => new Elector("chief").run(work, { signal }),
  async reporting() {
    const worker = await Worker.start({ serves: "s", onLost: () => (worker.serves = []) });
    const leaving = AbortSignal.any([signal, worker.draining]);
    if (!leaving.aborted) await once(leaving, "abort");
    await worker.close();
  },
};
kinds[process.argv[2]]();
