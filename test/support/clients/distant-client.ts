import { nextTurn } from "../../../src/base/pacing.ts";
import { TappedServer } from "../recipes/contract/tapped-server.ts";

const ROUND_TRIP_MS = 10;

/** A connected client of a simulated server, whose round trips can be counted in virtual time. */
export async function distantClient() {
  const server = new TappedServer(ROUND_TRIP_MS / 2);
  const actor = server.connect("client");
  async function run<T>(work: Promise<T>): Promise<T> {
    let hasSettled = false;
    void Promise.allSettled([work]).then(() => (hasSettled = true));
    while (!hasSettled) {
      await server.clock.advance(ROUND_TRIP_MS / 2);
      await nextTurn();
    }
    return work;
  }
  async function roundTripsOf<T>(work: () => Promise<T>) {
    const startMs = actor.nowMs;
    const result = await run(work());
    return { result, roundTrips: (actor.nowMs - startMs) / ROUND_TRIP_MS };
  }
  await run(actor.zk.exists("/"));
  return { zk: actor.zk, run, roundTripsOf };
}
