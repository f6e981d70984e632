// Prints "new" if every seed but the first is empty and has never seen an ensemble, and "used" if one has seen one.
// It waits for seeds that do not answer.
import { setTimeout } from "node:timers/promises";
import { srvr } from "./srvr.mjs";

async function stateOf(seed) {
  const [host, port] = seed.split(":");
  const answer = await srvr(host, Number(port)).catch((error) =>
    console.error(`Waiting for ${seed}: ${error.message}`),
  );
  if (!answer) return "unknown";
  return /^Joining: new$/m.test(answer) ? "new" : "used";
}

for (;;) {
  const states = await Promise.all(process.env.MENAGERIE_SERVER.split(",").slice(1).map(stateOf));
  if (states.includes("used") || !states.includes("unknown")) {
    console.log(states.includes("used") ? "used" : "new");
    break;
  }
  await setTimeout(2000);
}
