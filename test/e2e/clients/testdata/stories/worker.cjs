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

/** Fails while the file that NEEDS names is missing. */
function erring(share) {
  console.log(`try ${share.token}`);
  readFileSync(process.env.NEEDS);
  console.log(`done ${share.token}`);
}

/** As daily.sh. */
async function daily(share) {
  const last = share.checkpoint ?? 0;
  console.log(`from ${last}`);
  if (last === 10 || last === 11) share.nextIn((last - 10) * 3600);
  if (last === 20 && !(await share.sleep(600))) await sleep(600_000, undefined, { signal: share.signal });
  return last + 1;
}

/** Lasts until it is asked to stop. In a pause, it lasts until it is cut. */
async function lasting(share) {
  console.log(`began ${share.subscription}`);
  await share.sleep(600);
  const { reason, deadline } = share.stopping;
  console.log(`${reason} with ${Math.trunc((deadline - Date.now()) / 1000)}`);
  if (reason === "paused") await sleep(600_000, undefined, { signal: share.signal });
  share.nextIn(0);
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
  daily: () => run(step(daily, { every: 86_400, timeout: 3 }), "s"),
  lasting: () => run(step(lasting, { every: 86_400 }), "s-{0..1}", { drain: 120 }),
  copying: () => run(step((share) => [share.checkpoint], { every: 86_400 }), "v-{..}"),
  spinning: () => run(step(() => {}), "s"),
  erring: () => run(step(erring, { every: 0.2 }), "s"),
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
