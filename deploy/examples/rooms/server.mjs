// A service with state in memory. Any process takes GET /rooms/NAME, and forwards it to the owner of that room's shard.
// A shard takes LOAD_MS to load, yet a rollout fails no request. Start it as often as you like.
import { once } from "node:events";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { run, shardOf, watchOwners } from "coordsvc";

const SHARDS = "shard-{0..23}";
const owners = watchOwners({ group: "rooms" });
const served = new Map();

async function serveShard(share) {
  await sleep(Number(process.env.LOAD_MS ?? 10_000), undefined, { signal: share.signal }); // load a snapshot
  await share.own(); // then store the token, and read what the old owner has written since the snapshot
  served.set(share.subscription, share);
  share.ready();
  await once(share.signal, "abort");
  served.delete(share.subscription);
}

async function forward(room) {
  const signal = AbortSignal.timeout(10_000);
  for (let address; ; ) {
    address = await owners.of(shardOf(room, SHARDS), { not: address, signal });
    const answer = await fetch(`${address}/owned/${room}`, { signal }).catch(() => undefined);
    if (answer?.ok) return answer.text();
  }
}

async function answer(path) {
  const [, kind, room = ""] = path.split("/");
  if (kind === "rooms") return [200, await forward(room)];
  const share = served.get(shardOf(room, SHARDS));
  return share ? [200, `${room} has the token ${share.token}\n`] : [421, "not here\n"]; // the map may be late
}

const server = createServer(async (request, response) => {
  const [status, text] = await answer(request.url).catch((error) => [503, `${error}\n`]);
  response.writeHead(status).end(text);
});
await once(server.listen(Number(process.env.PORT ?? 0), "127.0.0.1"), "listening");
const address = `http://127.0.0.1:${server.address().port}`;
console.log(address);
await run(serveShard, SHARDS, { group: "rooms", staged: true, labels: { address, version: process.env.VERSION ?? "1" } });
server.close(() => owners.close());
