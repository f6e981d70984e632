import { expect, test } from "vitest";
import type { Connection } from "../../../../../src/core/pipeline/connections/connection.ts";
import { SessionLeases } from "../../../../../src/core/pipeline/connections/session-leases.ts";
import { TrackedSession } from "../../../../../src/core/session/session-tracker.ts";
import { Int64 } from "../../../../../src/protocol/int64.ts";
import { newConnection, newContext } from "../../../../support/core/pipeline-parts.ts";
import { override } from "../../../../support/override.ts";

/** Sessions that were confirmed at time 0. With a timeout of 12 s, a lease is 10 s, a batch 1 s and the grace 2 s. */
function leased(...timeouts: number[]) {
  const { turn, connections } = newContext();
  const sessions = timeouts.map((timeoutMs, at) =>
    Object.assign(new TrackedSession(new Int64(1, at), timeoutMs, false), {
      connection: at + 1,
      confirmedMs: 0,
    }),
  );
  const byId = new Map(sessions.map(({ connection }) => [connection, newConnection(connection)]));
  const closedAt: Record<number, number> = {};
  const expire = ({ id }: Connection): void => {
    byId.delete(id);
    closedAt[id] = turn.elapsedMs;
  };
  const requests: { atMs: number; activeMs: number; confirm(): void }[] = [];
  const leases = new SessionLeases(
    (activeMs, confirm) => void requests.push({ atMs: turn.elapsedMs, activeMs, confirm }),
    override(connections, { byId, expire }),
    turn,
  );
  /** Advances the clock, with a tick at each deadline. */
  const at = (timeMs: number): SessionLeases => {
    for (let ticks = 0; leases.nextDeadline <= timeMs; ticks++) {
      expect(ticks).toBeLessThan(20);
      turn.elapsedMs = Math.max(turn.elapsedMs, leases.nextDeadline);
      leases.tick();
    }
    turn.elapsedMs = timeMs;
    return leases;
  };
  return { first: sessions[0]!, second: sessions[1]!, byId, closedAt, requests, at };
}

test("one request covers the latest activity of all sessions, and each lease starts at its own", () => {
  const { first, second, requests, at } = leased(12_000, 12_000);
  at(100).active(first);
  at(200).active(second);
  at(300).active(first);
  at(2000);
  expect(requests).toMatchObject([{ atMs: 1100, activeMs: 300 }]);
  requests[0]!.confirm();
  expect([first.confirmedMs, second.confirmedMs]).toEqual([300, 200]);
});

test("activity during a request is not confirmed by it, and waits for the next", () => {
  const { first, requests, closedAt, at } = leased(12_000);
  at(100).active(first);
  at(2000).active(first);
  at(5000).tick();
  expect(requests).toHaveLength(1);
  requests[0]!.confirm();
  at(60_000);
  expect(requests[1]).toMatchObject({ atMs: 5000, activeMs: 2000 });
  expect(closedAt).toEqual({ 1: 10_100 });
});

test("a session behind an unanswered request closes at its own deadline", () => {
  const { first, second, closedAt, at } = leased(24_000, 12_000);
  at(0).active(first);
  at(3000).active(second);
  at(60_000);
  expect(closedAt).toEqual({ 1: 20_000, 2: 10_000 });
});

test("a lease that is nearly over is confirmed at once, with grace unless the session was held", () => {
  const { first, second, requests, closedAt, at } = leased(12_000, 12_000);
  at(9500).active(first);
  at(9500).kept(second);
  at(60_000);
  expect([requests[0]!.atMs, closedAt]).toEqual([9500, { 1: 11_500, 2: 10_000 }]);
});

test("a late confirmation does not shorten the lease of a session that has resumed since", () => {
  const { first, requests, closedAt, at } = leased(12_000);
  at(100).active(first);
  at(5000).resumed(first, 4000);
  requests[0]!.confirm();
  at(60_000);
  expect(closedAt).toEqual({ 1: 14_000 });
});

test("a session that resumes after its lease has ended gets a new deadline", () => {
  const { first, byId, closedAt, at } = leased(12_000);
  at(0).active(first);
  at(2000).active(first);
  at(11_000).resumed(first, 8000);
  first.connection = 2;
  byId.set(2, newConnection(2));
  at(60_000);
  expect(closedAt).toEqual({ 1: 10_000, 2: 18_000 });
});

test("neither an older contact nor a later check changes when a lease ends", () => {
  const { first, closedAt, at } = leased(12_000);
  at(100).resumed(first, -3000);
  at(200).checkAt(15_000);
  at(20_000);
  expect(closedAt).toEqual({ 1: 10_000 });
});
