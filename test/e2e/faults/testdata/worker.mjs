// The TypeScript package's worker under faults. Its arguments are a group, an instance id and a version.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

const { Elector, run, step } = await import(process.env.FAULTS_PACKAGE);
const [group, instanceId, version] = process.argv.slice(2);
const logger = { warn: (...words) => console.error(new Date().toISOString(), ...words) };

const say = (what, share) =>
  console.log([what, share.subscription, share.token, Date.now() * 1000, process.pid].join(" "));

async function work(share) {
  say("start", share);
  if (!share.signal.aborted) await once(share.signal, "abort");
  await sleep(200);
  say("stop", share);
}

async function staged(share) {
  await sleep(100);
  await share.own();
  share.ready();
  share.load(1);
  await work(share);
}

function count(share) {
  const last = share.checkpoint ?? 0;
  console.log(["step", share.subscription, share.token, Date.now() * 1000, last].join(" "));
  return last + 1;
}

if (group === "election") {
  const terminated = new AbortController();
  process.once("SIGTERM", () => terminated.abort());
  await new Elector("chief", { group, instanceId, logger }).run(work, terminated);
} else if (group === "steps") {
  await run(step(count, { every: 1 }), "s-{..}", { group, instanceId, logger, labels: { version } });
} else {
  await run(staged, "s-{..}", { group, instanceId, logger, labels: { version }, staged: true });
}
