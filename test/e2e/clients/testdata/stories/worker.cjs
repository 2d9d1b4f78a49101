// The TypeScript package's worker for coordsvc worker-check. Its argument is one of the kinds at the end.
const { once } = require("node:events");
const { readFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { Elector, run, Worker } = require("coordsvc");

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

const terminated = new AbortController();
process.once("SIGTERM", () => terminated.abort());
const { signal } = terminated;

const kinds = {
  placed: () => run(work, ["s-{0..1}", "t-{..}"]),
  "two groups": () => Promise.all([run(work, "s"), run(work, "s", { group: "other" })]),
  preparing: () => run(preparing, "s", { staged: true }),
  staged: () => run(staged, "s", { staged: true, onReady: (ready) => console.log(`ready ${ready}`) }),
  elected: () => new Elector("chief").run(work, { signal }),
  async reporting() {
    const worker = await Worker.start({ serves: "s", onLost: () => (worker.serves = []) });
    const leaving = AbortSignal.any([signal, worker.draining]);
    if (!leaving.aborted) await once(leaving, "abort");
    await worker.close();
  },
};
kinds[process.argv[2]]();
