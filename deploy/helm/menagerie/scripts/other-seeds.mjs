// Prints "new" if every seed but the first is empty and has never seen an ensemble, and "used" if one has seen one.
// It waits for seeds that do not answer.
import { readFileSync } from "node:fs";
import net from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import tls from "node:tls";

const { MENAGERIE_SERVER, MENAGERIE_CA, MENAGERIE_CERT, MENAGERIE_KEY } = process.env;

async function stateOf(seed) {
  const [host, port] = seed.split(":");
  const [ca, cert, key] = [MENAGERIE_CA, MENAGERIE_CERT, MENAGERIE_KEY].map((f) => f && readFileSync(f));
  const socket = (ca ? tls : net).connect({ host, port: Number(port), ca, cert, key });
  socket.setTimeout(5000, () => socket.destroy(new Error("timed out")));
  socket.write("srvr");
  const answer = await text(socket).catch((error) => console.error(`Waiting for ${seed}: ${error.message}`));
  if (!answer) return "unknown";
  return /^Joining: new$/m.test(answer) ? "new" : "used";
}

for (;;) {
  const states = await Promise.all(MENAGERIE_SERVER.split(",").slice(1).map(stateOf));
  if (states.includes("used") || !states.includes("unknown")) {
    console.log(states.includes("used") ? "used" : "new");
    break;
  }
  await setTimeout(2000);
}
