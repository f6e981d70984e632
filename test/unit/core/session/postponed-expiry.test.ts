import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SessionTracker } from "../../../../src/core/session/session-tracker.ts";

const TICK_MS = 1000;
const TIMEOUT_MS = 4000;

const anEvent = fc.record({
  kind: fc.constantFrom("request", "report of a follower", "new interruption", "same interruption"),
  afterMs: fc.integer({ min: 0, max: TIMEOUT_MS + TICK_MS }),
  waitedMs: fc.integer({ min: 1, max: 3 * TIMEOUT_MS }),
});

test("between two signs of its client, one interruption or election gives a session extra time, up to its timeout", async () => {
  const property = fc.property(
    fc.boolean(),
    fc.array(anEvent, { minLength: 12 }),
    (isAfterElection, events) => {
      const sessions = new SessionTracker({ tickTimeMs: TICK_MS, serverId: 1, startedAtElapsedMs: 7 });
      const { id } = sessions.create(TIMEOUT_MS, false, 0);
      if (isAfterElection) {
        sessions.remove(id);
        sessions.trackRecovered(id, TIMEOUT_MS, 0);
      }
      const session = sessions.get(id)!;
      // The model: when the session must expire, and what has given it extra time since its client was last heard.
      let nowMs = 0;
      let interruption = 1;
      let expiryMs = TIMEOUT_MS + TICK_MS;
      let extendedBy: number | "election" | undefined = isAfterElection ? "election" : undefined;
      const tickAfter = (delayMs: number): number => (Math.floor((nowMs + delayMs) / TICK_MS) + 1) * TICK_MS;

      for (const { kind, afterMs, waitedMs } of events) {
        nowMs += afterMs;
        if (kind === "request" || kind === "report of a follower") {
          if (kind === "request") sessions.touch(session, nowMs);
          else sessions.touchLater(session, 0, nowMs);
          [expiryMs, extendedBy] = [tickAfter(TIMEOUT_MS), undefined];
        } else {
          if (kind === "new interruption") interruption++;
          const laterMs = tickAfter(Math.min(waitedMs, TIMEOUT_MS));
          const isNeeded = laterMs > expiryMs && expiryMs < nowMs + waitedMs;
          const isExtended: boolean = isNeeded && (extendedBy ?? interruption) === interruption;
          expect(sessions.postponeExpiry(interruption, waitedMs, nowMs)).toBe(isExtended);
          if (isExtended) [expiryMs, extendedBy] = [laterMs, interruption];
        }
        expect(session.expiresAtMs).toBe(expiryMs);
      }
    },
  );
  await fc.assert(property);
});
