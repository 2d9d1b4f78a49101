// The guide's worker as a process that prints what it begins and stops. Arguments: server, id, subscriptions.
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "./worker.js";

const [server, id, ...subscriptions] = process.argv.slice(2);
const running = new Set(subscriptions);
function stop(name: string) {
  running.delete(name);
  console.log("stop", name, Date.now());
}
const worker = new Worker([server!], { instance_id: id!, subscriptions }, {
  wants: (name) => name !== "unwanted",
  begin({ subscription }) {
    running.add(subscription);
    console.log("begin", subscription, Date.now());
  },
  lose: stop,
});
process.once("SIGTERM", async () => {
  await worker.drain(30, () => sleep(200).then(() => running.forEach(stop)));
  process.exit(0);
});
worker.start();
