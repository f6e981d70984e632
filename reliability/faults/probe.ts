import { setTimeout as sleep } from "node:timers/promises";
import { connectLazily, ZooKeeperError } from "../../src/client/index.ts";

/** Writes through one server at a steady rate until the signal fires. Gaps show when that server was unavailable. */
export async function probe(
  server: string,
  intervalMs: number,
  signal: AbortSignal,
  onAcknowledged: () => void,
): Promise<void> {
  const client = connectLazily(server, {
    sessionTimeoutMs: 30_000,
    requestDeadlineMs: 15_000,
    backoff: { initialMs: 50, maxMs: 200 },
  });
  while (!signal.aborted) {
    await client.set("/probe", "").then(onAcknowledged, (error) => {
      if (!(error instanceof ZooKeeperError)) throw error;
    });
    await sleep(intervalMs - (performance.now() % intervalMs) + 1);
  }
  await client.close();
}
