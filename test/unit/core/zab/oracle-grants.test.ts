import { expect, test } from "vitest";
import { quorumSystemOf } from "../../../../src/core/quorum/quorum-system.ts";
import { quorumSystemsOf } from "../../../../src/core/quorum/quorum-view.ts";
import { Oracle } from "../../../../src/core/zab/oracle.ts";
import { EPOCH_MAX, makeZxid } from "../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

const ALONE = new Set([1]);
const z = (counter: number) => makeZxid(1, counter);

/** The partner is absent, and the first query is pending. */
function querying() {
  const view = { committed: membershipOf(2), lastSeen: null };
  const member = {
    sid: 1,
    view,
    nowMs: 0,
    tickMs: 100,
    syncLimitMs: 500,
    durable: z(1),
    peerOutbox: { queryOracle() {} },
    notice() {},
  };
  const oracle = new Oracle(member);
  oracle.awaitPartner(0);
  oracle.tick();
  return { member, oracle, systems: quorumSystemsOf(view) };
}

test("a query that was already pending confirms neither a later write nor a later sync", () => {
  const { member, oracle, systems } = querying();
  const { queries } = oracle;
  const confirmed = () => [oracle.confirms(z(2), systems, ALONE), oracle.confirmsAfter(queries, ALONE)];
  Object.assign(member, { durable: z(2), nowMs: 50 });
  oracle.tick();
  oracle.checked(true);
  expect(confirmed()).toEqual([false, false]);
  oracle.checked(true);
  expect(confirmed()).toEqual([true, true]);
  expect(oracle.confirms(z(2), [...systems, quorumSystemOf(membershipOf(3))], ALONE)).toBe(false);
});

test.each([
  [500, true],
  [501, false],
])("a grant that took %i ms to read counts: %s", (ms, counts) => {
  const { member, oracle } = querying();
  member.nowMs = ms;
  oracle.checked(true);
  expect([oracle.completes(ALONE), oracle.willComplete(ALONE)]).toEqual([counts, counts]);
});

test("the partner gets a tick after each departure, but not after a failed attempt to join", () => {
  const { member, oracle } = querying();
  oracle.checked(true);
  for (const nowMs of [100, 200]) {
    oracle.followerJoined(2);
    oracle.followerLeft(2);
    expect(oracle.isSubstituting).toBe(false);
    member.nowMs = nowMs;
    oracle.followerLeft(2);
    expect(oracle.isSubstituting).toBe(true);
  }
  oracle.followerJoined(2);
  oracle.leadershipEnded();
  expect(oracle.isSubstituting).toBe(true);
});

test("a follower that is not the partner does not interrupt the grant", () => {
  const { oracle } = querying();
  oracle.checked(true);
  oracle.followerJoined(3);
  oracle.followerLeft(3);
  expect(oracle.isSubstituting).toBe(true);
});

test.each([
  [1, [3, 5]],
  [2, [4, 4]],
])("server %i takes its own epochs, but none beyond the last", (sid, epochs) => {
  const { member, oracle } = querying();
  member.sid = sid;
  expect([3, 4, EPOCH_MAX].map((epoch) => oracle.ownEpochFrom(epoch))).toEqual([...epochs, EPOCH_MAX]);
});
