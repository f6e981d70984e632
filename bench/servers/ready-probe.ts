import { WireConnection } from "../load/wire-connection.ts";

/** A new attempt starts at this interval, regardless of earlier ones. It is the resolution of the startup time. */
const EVERY_MS = 5;
/** A server that is still loading may accept a connection and never reply, so each attempt has a timeout. */
const ATTEMPT_TIMEOUT_MS = 1000;
const TIMEOUT_MS = 300_000;

/**
 * Resolves with the `performance.now()` at which a session was first opened on `port`. Rejects when `isAlive` returns
 * false, or after five minutes.
 */
export function awaitHandshake(port: number, isAlive: () => boolean): Promise<number> {
  const startedAt = performance.now();
  const attempts = new Map<WireConnection, number>();
  return new Promise((resolve, reject) => {
    const finish = (settle: () => void): void => {
      clearInterval(timer);
      for (const attempt of attempts.keys()) attempt.destroy();
      attempts.clear();
      settle();
    };
    const attempt = (): void => {
      const connection: WireConnection = new WireConnection(port, {
        opened(sessionTimeoutMs) {
          if (sessionTimeoutMs <= 0) return;
          const readyAt = performance.now();
          finish(() => resolve(readyAt));
        },
        frame() {},
        turnEnd() {},
        closed: () => attempts.delete(connection),
      });
      attempts.set(connection, performance.now());
    };
    const timer = setInterval(() => {
      const now = performance.now();
      if (!isAlive()) return finish(() => reject(new Error("the process ended")));
      if (now - startedAt > TIMEOUT_MS) return finish(() => reject(new Error("no session within 5 minutes")));
      for (const [connection, since] of attempts) {
        if (now - since > ATTEMPT_TIMEOUT_MS) connection.destroy();
      }
      attempt();
    }, EVERY_MS);
  });
}
