import { setTimeout as sleep } from "node:timers/promises";
import { ObjectSession, type ReadMode } from "../../sim/objects/object-session.ts";
import { MODELS, type OperationRecorder } from "../../sim/objects/operation-recorder.ts";
import type { Rng } from "../../src/base/ports.ts";
import { connectLazily, type TlsOptions } from "../../src/client/index.ts";

/** The load of {@link useObjects}. */
export interface ObjectLoad {
  readonly servers: readonly string[];
  readonly tls?: TlsOptions;
  readonly recorder: OperationRecorder;
  readonly rng: Rng;
  /** The read mode of the clients that are pinned to one server. */
  readonly reads: ReadMode;
  /** All clients start an operation on the same object once per period, so they overlap even under a light load. */
  readonly intervalMs: number;
  readonly signal: AbortSignal;
}

/** Runs two real clients per server until the signal fires. */
export async function useObjects(load: ObjectLoad): Promise<void> {
  const { servers, signal } = load;
  const clients = [...servers, ...servers].map(async (home, index) => {
    // One of the two is pinned to its server, so it sees an isolated server's replies. The other fails over.
    const others = index < servers.length ? [] : servers.filter((server) => server !== home);
    const reads = others.length === 0 ? load.reads : "fenced";
    while (!signal.aborted) await runSession([home, ...others].join(","), { ...load, reads });
  });
  await Promise.all(clients);
}

async function runSession(
  servers: string,
  { recorder, rng, reads, intervalMs, signal, tls }: ObjectLoad,
): Promise<void> {
  const client = connectLazily(servers, {
    ...(tls && { tls }),
    serverOrder: "asListed",
    sessionTimeoutMs: 6_000,
    afterExpiry: "end",
    requestDeadlineMs: 15_000,
    backoff: { initialMs: 50, maxMs: 500 },
  });
  const session = new ObjectSession(client, recorder, rng, reads);
  while (!signal.aborted && !session.hasEnded) {
    const tick = Math.round(performance.now() / intervalMs) + 1;
    await sleep(tick * intervalMs - performance.now());
    await session.operate(MODELS[tick % MODELS.length]!);
  }
  session.end();
  await client.close();
}
