import { expect, test, vi } from "vitest";
import { decodeNotification } from "../../../../src/core/election/notification.ts";
import { BetweenRoles } from "../../../../src/core/zab/between-roles.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { errorTxn } from "../../../support/zab/foreign-messages.ts";
import { loneContext } from "../../../support/zab/lone-learner.ts";

test("a leader that has lost its followers stops announcing itself, even while its disk delays the next election", () => {
  const cluster = servingCluster(3);
  cluster.slowDisks.add(3);
  cluster.connect(3).request(OpCode.create, zk.createBody("/a"));
  cluster.kill(1, 2);
  cluster.until(() => cluster.peer(3).state === "looking");
  cluster.start(1);
  const one = cluster.peer(1);
  const received: string[] = [];
  const step = one.step.bind(one);
  one.step = (input, now) => {
    if (input.kind === "notification" && input.from === 3)
      received.push(decodeNotification(input.payload).state);
    step(input, now);
  };
  cluster.advance(5_000);
  expect(received).toEqual([]);
  cluster.slowDisks.delete(3);
  cluster.persist(3);
  untilServing(cluster, 1, 3);
  expect(received[0]).toBe("looking");
});

test("a delay starts no timer while the disk is busy, and the tail is handed on once", () => {
  const { advance, context } = loneContext();
  using defer = vi.spyOn(context.hold, "defer");
  const between = new BetweenRoles(context);
  const entry = { zxid: makeZxid(1, 1), bytes: errorTxn(makeZxid(1, 1)) };
  context.append(entry);
  between.begin([entry]);
  between.wait(100);
  expect([between.finish(), between.nextDeadline]).toEqual([false, Infinity]);
  context.persisted(entry.zxid);
  expect([between.finish(), between.nextDeadline]).toEqual([false, 100]);
  advance(100);
  expect([between.finish(), between.nextDeadline]).toEqual([true, Infinity]);
  expect(defer.mock.calls.flat(2)).toEqual([entry]);
});

test.each([
  [1, { hasUnlogged: true }, ["installSnapshot"]],
  [4, { hasUnlogged: true }, []],
  [1, { hasUnlogged: true, isDatabaseLost: true }, ["reload"]],
])("server %i with %j still needs %j after a rejected truncation", (sid, state, jobs) => {
  const { context, take } = loneContext({ ensemble: { sid } });
  const between = new BetweenRoles(Object.assign(context, state));
  between.jobDone({ kind: "truncateRejected", reason: "a test" });
  between.finish();
  between.finish();
  expect(take().jobs.map(({ kind }) => kind)).toEqual(jobs);
});
