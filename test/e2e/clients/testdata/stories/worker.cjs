// The TypeScript package's worker for coordsvc worker-check. Its argument is placed, elected or reporting.
const { once } = require("node:events");
const { setTimeout: sleep } = require("node:timers/promises");
const { Elector, run, Worker } = require("coordsvc");

async function work(share) {
  console.log("coordsvc-check: start", share.subscription);
  await once(share.signal, "abort");
  await sleep(1000 * process.env.COORDSVC_WORKER_STOP_SECONDS);
  console.log("coordsvc-check: stop", share.subscription);
}

const terminated = new AbortController();
process.once("SIGTERM", () => terminated.abort());
const { signal } = terminated;

const kinds = {
  placed: () => run(work, "s-{0..1}"),
  elected: () => new Elector("chief").run(work, { signal }),
  async reporting() {
    const worker = await Worker.start({ serves: "s", onLost: () => (worker.serves = []) });
    const leaving = AbortSignal.any([signal, worker.draining]);
    if (!leaving.aborted) await once(leaving, "abort");
    await worker.close();
  },
};
kinds[process.argv[2]]();
