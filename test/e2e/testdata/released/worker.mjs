// Serves the names p0 to p3, or stands in the election e, with the released package.
import { once } from "node:events";
import { writeSync } from "node:fs";

const { Elector, run } = await import(`${process.env.PACKAGE}/built/src/index.js`);

async function work(share) {
  writeSync(1, `begin ${share.subscription} ${share.token}\n`);
  await once(share.signal, "abort");
  writeSync(1, `stop ${share.subscription}\n`);
}

if (process.argv[2] === "elect") {
  const stop = new AbortController();
  process.once("SIGTERM", () => stop.abort());
  await new Elector("e", { ttl: 20 }).run(work, { signal: stop.signal });
} else {
  await run(work, ["p{0..3}"]);
}
