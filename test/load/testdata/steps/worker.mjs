// As main.go, for the TypeScript package.
import { randomBytes } from "node:crypto";

const { run, step } = await import(process.env.STEPS_PACKAGE);
const [every, size] = process.argv.slice(2).map(Number);

function once(share) {
  console.log(`step ${share.subscription} ${Date.now() / 1000}`);
  return randomBytes(size / 2 - 1).toString("hex");
}

await run(step(once, { every }), "t-{..}", { group: "g" });
