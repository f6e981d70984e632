import { expect, test } from "vitest";
import { servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { TICK_MS } from "../../../support/zab/ensemble-defaults.ts";
import { grant, pair } from "../../../support/zab/oracle-pair.ts";
import type { PeerCluster } from "../../../support/zab/peer-cluster.ts";

const OPTIONS = { ensemble: { hasReadOnlyMode: true } };
const STEP_MS = 10;

/** The time until a member serves read-only, and how much of it the member has spent in an election. */
function timeToReadOnly(cluster: PeerCluster, sid: number) {
  let totalMs = 0;
  let lookingMs = 0;
  for (; cluster.peer(sid).server?.role !== "read-only" && totalMs < 10_000; totalMs += STEP_MS) {
    if (cluster.peer(sid).state === "looking") lookingMs += STEP_MS;
    cluster.advance(STEP_MS);
  }
  return { totalMs, lookingMs };
}

test.each([0.05, 0.3, 0.55, 0.8])(
  "a leader counts the delay from the loss of its quorum, and still tries an election (after %s ticks)",
  (ticks) => {
    const cluster = servingCluster(3, 0, OPTIONS);
    cluster.kill(1);
    cluster.advance((2 + ticks) * TICK_MS);
    expect(cluster.peer(3).state).toBe("leading");
    cluster.kill(2);
    const { totalMs, lookingMs } = timeToReadOnly(cluster, 3);
    expect(totalMs).toBeGreaterThanOrEqual(2000);
    expect(totalMs).toBeLessThanOrEqual(2400);
    expect(lookingMs).toBeGreaterThanOrEqual(400);
  },
);

test("an earlier loss of the quorum does not shorten the next delay", () => {
  const cluster = servingCluster(3, 0, OPTIONS);
  cluster.kill(1, 2);
  timeToReadOnly(cluster, 3);
  cluster.start(2);
  untilServing(cluster, 2, 3);
  cluster.kill(2);
  expect(timeToReadOnly(cluster, 3).totalMs).toBeGreaterThanOrEqual(2000);
});

test("a former leader waits the whole delay when it later loses its quorum as a follower", () => {
  const cluster = servingCluster(3, 0, OPTIONS);
  cluster.cut(3, 1);
  cluster.cut(3, 2);
  cluster.until(() => cluster.peer(3).server?.role === "read-only");
  untilServing(cluster, 1, 2);
  cluster.heal();
  cluster.until(() => cluster.peer(3).state === "following");
  untilServing(cluster, 3);
  cluster.kill(1, 2);
  expect(timeToReadOnly(cluster, 3).totalMs).toBeGreaterThanOrEqual(2000);
});

test("a follower that left long before the oracle withdraws does not shorten the delay", () => {
  const cluster = pair(OPTIONS);
  cluster.kill(1);
  grant(cluster, 2);
  cluster.advance(10.5 * TICK_MS);
  expect(cluster.peer(2).state).toBe("leading");
  grant(cluster);
  expect(timeToReadOnly(cluster, 2).totalMs).toBeGreaterThanOrEqual(2000);
});
