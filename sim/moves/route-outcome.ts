import type { Client } from "../../src/client/client.ts";

/** How a client reaches the servers. A direct one reconnects, as other libraries do. */
export const ROUTES = ["direct", "moving", "proxied"] as const;
export type Route = (typeof ROUTES)[number];

/** What the clients of one route have observed. */
export class RouteOutcome {
  /** Sessions that have expired, or have ended with a rejected login. */
  lostSessions = 0;
  disconnects = 0;
  /** The longest time that a client with a session has needed for a write, including retries. */
  waitMs = 0;
  /** The longest time that a client has needed for a new session during the fault. */
  connectMs = 0;

  waited(measure: "waitMs" | "connectMs", ms: number): void {
    this[measure] = Math.max(this[measure], Math.round(ms));
  }

  /** Counts the disconnects and the loss of the client's first session. */
  follow(client: Client): void {
    let isLost = false;
    client.on("state", (state) => {
      if (isLost) return;
      isLost = state === "expired" || state === "authFailed";
      if (isLost) this.lostSessions++;
      else if (state === "suspended") this.disconnects++;
    });
  }
}

/** How much longer than a direct client another may wait: the longest move that fails, and a reconnect. */
function extraWaitMsMax(timeoutMs: number): number {
  return Math.min(timeoutMs / 3, 5000) + 1000;
}

/** Lists the ways in which a moving or proxied client was worse off than a direct one. */
export function regressionsOf(timeoutMs: number, outcomes: Record<Route, RouteOutcome>): string[] {
  const extraMs = extraWaitMsMax(timeoutMs);
  const margins = [
    ["lostSessions", 0],
    ["waitMs", extraMs],
    ["connectMs", extraMs],
  ] as const;
  return (["moving", "proxied"] as const).flatMap((route) =>
    margins
      .filter(([measure, margin]) => outcomes[route][measure] > outcomes.direct[measure] + margin)
      .map(
        ([measure]) =>
          `${route} ${measure}: ${outcomes[route][measure]}, direct: ${outcomes.direct[measure]}`,
      ),
  );
}
