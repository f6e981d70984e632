import { expect, test } from "vitest";
import { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { roleIn, servingCluster, untilServing } from "../../../../support/zab/cluster-fixtures.ts";
import { expectAgreement, hasNode } from "../../../../support/zab/findings.ts";
import type { PeerCluster } from "../../../../support/zab/peer-cluster.ts";

/** Server 3 wins the first election. */
function clusterWith(listOf: (sid: number) => number[], observers = 0, ensemble = {}): PeerCluster {
  return servingCluster(3, observers, {
    ensembleOf: (sid) => ({ preferredLeaders: listOf(sid), ...ensemble }),
  });
}

const resultsOf = (cluster: PeerCluster) =>
  cluster.events.flatMap(({ event }) => (event.kind === "transferEnded" ? [event.result] : []));
const transfersOf = (cluster: PeerCluster) =>
  resultsOf(cluster).filter(({ outcome }) => outcome === "handedOver").length;
const warningsOf = (cluster: PeerCluster, at: number) =>
  cluster.events.flatMap(({ sid, event }) =>
    sid === at && event.kind === "peerNotice" && event.level === "warn" ? [event.message] : [],
  );

test("a leader that is not listed hands over to a member that has been in sync, and keeps all clients", () => {
  const cluster = clusterWith(() => [2, 1]);
  const clients = [1, 2, 3].map((sid) => cluster.connect(sid, 40_000));
  cluster.advance(9000);
  expect(cluster.leader()).toBe(3);
  cluster.advance(4000);
  expect(cluster.leader()).toBe(2);
  expect(clients.map((client, at) => zk.create(client, `/${at}`))).toEqual([0, 0, 0]);
  cluster.advance(60_000);
  expect(transfersOf(cluster)).toBe(1);
  expectAgreement(cluster);
});

test.each([[[]], [[1, 3]]])("with the list %j, the elected leader stays", (list) => {
  const cluster = clusterWith(() => list);
  cluster.advance(60_000);
  expect([cluster.leader(), resultsOf(cluster)]).toEqual([3, []]);
});

test("lists that contradict each other cause no transfer, and a message", () => {
  const cluster = clusterWith((sid) => (sid === 3 ? [1] : [3]));
  cluster.advance(120_000);
  expect([cluster.leader(), transfersOf(cluster)]).toEqual([3, 0]);
  expect(resultsOf(cluster).map(({ message }) => message)).toEqual(
    Array(2).fill(expect.stringContaining("server 1 is not in its own preferredLeaders")),
  );
});

test("a member that keeps failing gets the leadership at most twice from each leader", () => {
  const cluster = clusterWith(() => [1]);
  for (let round = 0; round < 8; round++) {
    cluster.advance(40_000);
    cluster.kill(1);
    cluster.advance(1000);
    cluster.start(1);
    untilServing(cluster, 1, 2, 3);
  }
  expect(transfersOf(cluster)).toBe(2);
  cluster.advance(305_000);
  expect(cluster.leader()).toBe(1);
});

test("a member that keeps falling silent is not in sync", () => {
  const cluster = clusterWith(() => [1]);
  for (let round = 0; round < 5; round++) {
    cluster.advance(5000);
    cluster.stall(1, 4000, () => {});
  }
  expect(resultsOf(cluster)).toEqual([]);
});

test("a transfer costs a dead client's lock at most one more session timeout", () => {
  const cluster = clusterWith(() => [1]);
  const client = cluster.connect(2, 12_000);
  expect(zk.create(client, "/lock", { flags: 1 })).toBe(0);
  cluster.drop(client);
  cluster.advance(2 * 12_000 + 2000);
  expect([cluster.leader(), hasNode(cluster, 1, "/lock")]).toEqual([1, false]);
});

test.each(["Apache", "holdTime"])("a transfer that would disconnect clients is left out: %s", (cause) => {
  const cluster = clusterWith(() => [1], 0, cause === "holdTime" ? { holdTimeMs: 0 } : {});
  const { learners } = roleIn(cluster, 3, Leader);
  for (const learner of learners.values())
    if (cause === "Apache" && learner.sid === 2) learner.protocolVersion = 0x10000;
  cluster.advance(60_000);
  expect([cluster.leader(), resultsOf(cluster)]).toEqual([3, []]);
  expect(warningsOf(cluster, 3)).toEqual([expect.stringMatching(`would disconnect clients.*${cause}`)]);
});

test("an observer and an unknown id are reported once, and ignored", () => {
  const cluster = clusterWith(() => [4, 9], 1);
  cluster.advance(60_000);
  expect([cluster.leader(), resultsOf(cluster)]).toEqual([3, []]);
  expect(warningsOf(cluster, 1)).toEqual([
    expect.stringContaining("server 4, which is an observer"),
    expect.stringContaining("server 9, which is not a member"),
  ]);
});

test("a requested transfer to a member that is not listed says that it will not last", () => {
  const cluster = clusterWith(() => [2, 3]);
  for (const successor of [2, 1]) {
    cluster.step(cluster.leader()!, { kind: "transferRequested", successor });
    cluster.advance(100);
  }
  expect(resultsOf(cluster).map(({ message }) => message.includes("will not last"))).toEqual([false, true]);
  cluster.advance(13_000);
  expect(cluster.leader()).toBe(2);
});

test.each([1, 2])("a transfer without a named successor goes to the listed member %i", (listed) => {
  const cluster = clusterWith(() => [listed, 3]);
  cluster.step(3, { kind: "stopping" });
  cluster.step(3, { kind: "transferRequested", successor: undefined });
  cluster.advance(100);
  expect(cluster.leader()).toBe(listed);
});

test("it goes to another member if the listed one does not reply", () => {
  const cluster = clusterWith(() => [1, 3]);
  cluster.block(3, 1);
  cluster.step(3, { kind: "transferRequested", successor: undefined });
  cluster.advance(2500);
  expect(resultsOf(cluster)).toMatchObject([{ outcome: "handedOver", leader: 2 }]);
});

test("a listed member with a slow disk declines, and takes over when its disk has recovered", () => {
  const cluster = clusterWith(() => [1]);
  cluster.slowDisks.add(1);
  for (let step = 0; step < 30; step++) {
    cluster.advance(500);
    cluster.persist(1);
  }
  expect(resultsOf(cluster)).toMatchObject([
    { leader: 3, message: expect.stringContaining("disk is too slow") },
  ]);
  cluster.slowDisks.clear();
  cluster.step(1, { kind: "flushProbed" });
  cluster.advance(26_000);
  expect(cluster.leader()).toBe(1);
});
