import type { StormJob, StormResult } from "./jobs.ts";
import { WireConnection } from "./wire-connection.ts";

const ATTEMPTS_MAX = 10;

/** One process runs all clients. Starting them in a single event-loop turn would block it for seconds. */
const CONNECTS_PER_TURN = 100;

/** All clients connect as fast as possible and stay connected until each has a session. A rejected client retries. */
export async function runStorm({ port, clients }: StormJob): Promise<StormResult> {
  const connections: WireConnection[] = [];
  const startedAt = performance.now();
  const attempt = () =>
    new Promise<boolean>((resolve) => {
      const opened = (timeoutMs: number) => resolve(timeoutMs > 0);
      connections.push(
        new WireConnection(port, { opened, frame() {}, turnEnd() {}, closed: () => resolve(false) }),
      );
    });
  const client = async (): Promise<void> => {
    for (let left = ATTEMPTS_MAX; left > 0; left--) if (await attempt()) return;
    throw new Error(
      `a client got no session in ${ATTEMPTS_MAX} attempts; is \`ulimit -n\` above ${clients}?`,
    );
  };
  try {
    const all: Promise<void>[] = [];
    let turn = Promise.resolve();
    for (let at = 0; at < clients; at++) {
      if (at % CONNECTS_PER_TURN === 0) turn = turn.then(() => new Promise((next) => setImmediate(next)));
      all.push(turn.then(client));
    }
    await Promise.all(all);
    return { seconds: (performance.now() - startedAt) / 1000, attempts: connections.length };
  } finally {
    // Send the result first, so that the measurement ends before the disconnects begin.
    setTimeout(() => {
      for (const connection of connections) connection.destroy();
    }, 100);
  }
}
