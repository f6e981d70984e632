// Replaces examples/fastify-service/work.ts in the service's trial. A fault lasts while its file exists.
import { subscribe } from "node:diagnostics_channel";
import { existsSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { connectLazily } from "menagerie";

// A session that can move hides a reset connection from the recipes, which it cannot do on Apache's servers.
const { NEVER_MOVES, ZOOKEEPER, ZOOKEEPER_CERTS: certs } = process.env;
if (NEVER_MOVES) {
  const tls = { caFile: `${certs}/truststore.pem`, certFile: `${certs}/keystore.pem` };
  Object.assign(globalThis, { zookeeper: connectLazily(ZOOKEEPER!, { tls, failover: "reconnect" }) });
}

function checkMachine(): void {
  if (existsSync(`broken-${process.env.INSTANCE}`)) throw new Error("the disk is full");
}

export async function processBatch(): Promise<void> {
  checkMachine();
}

export async function sendReport(due: Date, { signal }: { signal: AbortSignal }): Promise<void> {
  checkMachine();
  if (!existsSync("long-reports")) return;
  console.log(JSON.stringify({ msg: "long report started", due }));
  while (existsSync("long-reports")) await sleep(100, undefined, { signal });
}

let requests = 0;
subscribe("http.server.request.start", (message) => {
  const { url, socket } = (message as { request: IncomingMessage }).request;
  if (url === "/hello" && existsSync("background-errors") && ++requests % 100 === 10) socket.destroy();
});
