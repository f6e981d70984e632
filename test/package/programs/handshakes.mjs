// Connects to each server of cases.json, and prints the names of the cases whose TLS handshake is accepted.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import nodeTls from "node:tls";
import { connectLazily } from "menagerie";

const { ca, defaultCa, cases } = JSON.parse(readFileSync("cases.json", "utf8"));
if (defaultCa) nodeTls.setDefaultCACertificates([defaultCa]);
const accepted = [];
for (const [name, { port, ...tls }] of Object.entries(cases)) {
  if (tls.trustStore) tls.trustStore = new TextEncoder().encode(tls.trustStore);
  const zk = connectLazily(`127.0.0.1:${port}`, { tls: { ca, servername: "localhost", ...tls } });
  // The servers do not speak ZooKeeper, so every attempt fails, in the handshake or after it.
  while (zk.connectionFailures.length === 0) await sleep(10);
  if (zk.connectionFailures[0].kind !== "tls") accepted.push(name);
  await zk.close();
}
console.log(JSON.stringify(accepted));
