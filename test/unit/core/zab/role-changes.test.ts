import { expect, test } from "vitest";
import { encodeStatus } from "../../../../src/core/zab/failure-detection/status-message.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { zk } from "../../../support/core/core-client.ts";
import { servingCluster, untilServing } from "../../../support/zab/cluster-fixtures.ts";

test("transfers are not timed as elections", () => {
  const cluster = servingCluster(3);
  cluster.step(3, { kind: "transferRequested", successor: 2 });
  untilServing(cluster, 1, 2, 3);
  expect([cluster.leader(), cluster.peer(1).peerStats.summaries.election_time.count]).toEqual([2, 1]);
});

test("a member that has served rejoins without a delay, however often it loses its link", () => {
  const cluster = servingCluster(3);
  for (let searches = 2; searches < 7; searches++) {
    cluster.breakLinks(1, 3);
    cluster.settle();
    expect(cluster.peer(1).peerStats.counters.looking_count).toBe(searches);
    untilServing(cluster, 1);
  }
});

test("an observer skips its election delay once after its leader was reported as silent", () => {
  const cluster = servingCluster(3, 1, { ensemble: { observerElectionDelayMs: 5000 } });
  cluster.step(4, {
    kind: "notification",
    from: 1,
    payload: encodeStatus(1, { kind: "silent", leaderSid: 3, epoch: 1, token: 0 }),
  });
  for (let loss = 0; loss < 2; loss++) {
    untilServing(cluster, 4);
    cluster.breakLinks(3, 4);
    cluster.settle();
    expect(cluster.peer(4).peerStats.counters.looking_count).toBe(2);
  }
});

test("a change of the epoch does not end a transfer that waits for its successor", () => {
  const cluster = servingCluster(3);
  cluster.hold(2, 3);
  cluster.step(3, { kind: "transferRequested", successor: 2 });
  cluster.step(3, { kind: "restoreOffered", database: cluster.databaseAt(makeZxid(5, 1)) });
  expect(cluster.peer(3).currentEpoch).toBe(6);
  expect(cluster.events.filter(({ event }) => event.kind === "transferEnded")).toEqual([]);
});

test("a transfer that waits for the leader's own flush continues right after it", () => {
  const cluster = servingCluster(3);
  const client = cluster.connect(3);
  cluster.kill(1);
  cluster.slowDisks.add(3);
  client.request(OpCode.create, zk.createBody("/a"));
  cluster.step(3, { kind: "transferRequested", successor: 2 });
  cluster.hold(2, 3);
  expect(cluster.peer(3).leaderSid).toBe(3);
  cluster.persist(3);
  expect(cluster.peer(3).leaderSid).toBe(2);
});

test("a member without a leader wakes to report that its transfer has failed", () => {
  const cluster = servingCluster(3);
  const ended = () => cluster.events.filter(({ event }) => event.kind === "transferEnded");
  cluster.mute(1);
  cluster.step(1, { kind: "transferRequested", successor: 2 });
  // The offer and the drain, syncLimit and initLimit.
  cluster.advance(3000 + 10_000 + 20_000 - 1);
  expect(ended()).toEqual([]);
  cluster.advance(1);
  expect(ended()).toMatchObject([{ sid: 1, event: { result: { outcome: "failed" } } }]);
});
