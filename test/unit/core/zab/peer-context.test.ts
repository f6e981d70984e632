import { expect, test, vi } from "vitest";
import { LeasePromises } from "../../../../src/core/zab/leases/lease-promises.ts";
import { NO_LINEAGE } from "../../../../src/core/zab/lineage/lineage.ts";
import { CONFIG_PATH } from "../../../../src/protocol/path.ts";
import { makeZxid, ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { serverOptions } from "../../../support/core/server-options.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { createTxn, errorTxn } from "../../../support/zab/foreign-messages.ts";
import { loneContext, loneLearner } from "../../../support/zab/lone-learner.ts";

const z = (counter: number) => makeZxid(1, counter);
const lineage = { lineage: NO_LINEAGE, committed: ZXID_ZERO };
const create = (counter: number) => ({ zxid: z(counter), bytes: createTxn(z(counter), `/n${counter}`) });

test.each([
  [0, Infinity],
  [9999, 9999],
  [10_000, Infinity],
])("a detection time of %i ms counts as %d with a syncLimit of 10 s", (detectionTimeMs, ms) => {
  expect(
    loneContext({ ensemble: { detectionTimeMs }, server: serverOptions({ tickTimeMs: 2000 }) }).context
      .detectionTimeMs,
  ).toBe(ms);
});

test("the promises of the previous process keep their longer timing", () => {
  const previous = loneContext({
    ensemble: { syncLimitTicks: 50, holdTimeMs: 60_000, detectionTimeMs: 30_000 },
  }).context.promises;
  using noteTiming = vi.spyOn(LeasePromises.prototype, "noteTiming");
  loneContext({ previousTiming: previous.timing });
  expect(noteTiming).toHaveBeenCalledWith(previous.timing);
});

test("the history includes the undecided txns of all roles of one hold", () => {
  const { context } = loneContext({ lineage: { ...lineage, committedChange: { min: z(1), max: z(2) } } });
  context.startServer("leader", {});
  context.suspendServer();
  context.hold.defer([create(1), create(2)]);
  context.hold.defer([{ zxid: z(3), bytes: errorTxn(z(3)) }]);
  expect(context.history).toMatchObject({ lastZxid: z(3), lastChange: z(2), committedChange: z(1) });
});

test("the disk is quiet once every turn's epochs are stored", () => {
  const { context, take } = loneContext();
  context.storeCurrent(1);
  context.storeAccepted(2);
  expect(take().epochs).toEqual({ current: 1, accepted: 2 });
  context.storeCurrent(2);
  context.stored();
  expect(context.isDiskIdle).toBe(false);
  context.stored();
  expect(context.isDiskIdle).toBe(true);
});

test.each([
  [ZXID_ZERO, 0],
  [undefined, z(5)],
])("after a job that ends at %s, the log is durable up to %i", (zxid, durable) => {
  const { context } = loneContext({ lastZxid: z(5) });
  context.job({ kind: "truncate", zxid: ZXID_ZERO });
  context.jobDone(zxid);
  expect([context.durable, context.isDiskIdle]).toEqual([durable, true]);
});

test("the extent of damaged data counts until the repair", () => {
  const { context } = loneContext({
    isDamaged: true,
    mayVote: false,
    extent: { lastZxid: z(5), isExact: true },
  });
  expect(context.history.lastZxid).toBe(z(5));
  context.repaired(1);
  expect(context.history.lastZxid).toBe(0);
});

test("a new server does not inherit the extension of leases", () => {
  const { context } = loneContext();
  using revoke = vi.spyOn(context.promises, "revoke");
  context.startServer("leader", {});
  expect(revoke).toHaveBeenCalledOnce();
});

test("read-only service counts as unavailable time", () => {
  const { advance, context, serve } = loneLearner();
  for (const role of ["leader", "read-only", "leader"] as const) {
    context.startServer(role, {});
    advance(100);
    context.stopServer();
    advance(10);
  }
  serve();
  expect(context.peerStats.summaries).toMatchObject({
    unavailable_time: { count: 2, sum: 130 },
    leader_unavailable_time: { count: 1, sum: 120 },
  });
});

test("clients are kept only if the newest epoch has another election than the previous term", () => {
  const { context } = loneContext({ lineage });
  const abandoned = [7, 8, 8, 0, 9, 10].map((id) => {
    context.lineage!.propose({ epoch: ++context.currentEpoch, base: ZXID_ZERO, id, isUnverified: false });
    context.lineage!.enter();
    context.startServer("leader", {});
    context.resumeClients(3, false);
    context.suspendServer();
    context.hold.settle();
    return context.peerStats.holds.abandoned;
  });
  expect(abandoned).toEqual([0, 0, 1, 2, 3, 3]);
});

test.each([
  [1, z(2)],
  [2, undefined],
  [3, undefined],
])("the commit of configuration %i leaves the proposal %s", (counter, left) => {
  const { context, take } = loneContext();
  context.setLastSeen({ ...membershipOf(5), version: z(2) });
  context.setCommitted({ ...membershipOf(4), version: z(counter) });
  expect([context.view.lastSeen?.version, take().memberships]).toEqual([left, context.view]);
});

test("a static configuration is shown anew when its members differ under the same version", () => {
  const { context } = loneContext({ database: servingCluster(3).peer(1).database });
  const { tree } = context.database;
  for (const committed of [membershipOf(3), membershipOf(5)]) {
    context.view = { committed, lastSeen: null };
    context.showConfiguration();
    expect(context.parseMembership(tree.data(tree.lookup(CONFIG_PATH)))).toEqual(committed);
  }
});

test.each([
  [1, 2191, true],
  [4, 0, true],
  [4, 2191, false],
])(
  "server %i with observerMasterPort %i keeps a journal for session moves: %s",
  (sid, observerMasterPort, keeps) => {
    const { context, learner, serve } = loneLearner({ ensemble: { sid, observerMasterPort } });
    serve();
    expect([learner.isServing, context.database.journal !== undefined]).toEqual([true, keeps]);
  },
);
