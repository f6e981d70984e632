import { setTimeout as sleep } from "node:timers/promises";
import { connect, ZooKeeperError } from "../../../src/client/index.ts";
import type { DrillServer } from "../site/drill-server.ts";
import { isServing } from "../site/service.ts";

const INTERVAL_MS = 2000;
const DEADLINE_MS = 10_000;

/** Lists the root in a new session, like a probe that runs `zkCli ls /`. Returns whether that succeeded. */
export async function checkHealth({ address }: DrillServer): Promise<boolean> {
  try {
    await using client = await connect(address, {
      failover: "reconnect",
      connectDeadlineMs: DEADLINE_MS,
      requestDeadlineMs: DEADLINE_MS,
    });
    await client.children("/");
    return true;
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    return false;
  }
}

/** Probes a member until the process exits. Sessions are txns, so even an ensemble without load has a growing log. */
export async function probeForever(server: DrillServer, opensSessions: () => boolean): Promise<never> {
  for (;;) {
    await sleep(INTERVAL_MS);
    if (server.isMember && isServing(await server.mode()) && opensSessions()) await checkHealth(server);
  }
}
