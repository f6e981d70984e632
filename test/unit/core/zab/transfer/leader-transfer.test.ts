import { describe, expect, test } from "vitest";
import { Leader } from "../../../../../src/core/zab/leader/leader.ts";
import { DRAIN_MAX_MS, OFFER_MAX_MS } from "../../../../../src/core/zab/leader/outgoing-transfer.ts";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { bytes, zk } from "../../../../support/core/core-client.ts";
import type { HarnessClient } from "../../../../support/core/core-harness.ts";
import { roleIn, servingCluster, untilServing, write } from "../../../../support/zab/cluster-fixtures.ts";
import { TICK_MS } from "../../../../support/zab/ensemble-defaults.ts";
import { expectAgreement, hasNode } from "../../../../support/zab/findings.ts";
import type { ClusterOptions, PeerCluster } from "../../../../support/zab/peer-cluster.ts";
import { RECONFIG_OPEN, reconfig } from "../../../../support/zab/reconfiguring.ts";

const HOLDING: ClusterOptions = { ensemble: { holdTimeMs: 2000 } };

function transfer(cluster: PeerCluster, at: number, successor?: number): void {
  cluster.step(at, { kind: "transferRequested", successor });
}

function results(cluster: PeerCluster, at: number) {
  return cluster.events.flatMap(({ sid, event }) =>
    sid === at && event.kind === "transferEnded" ? [event.result] : [],
  );
}

function searches(cluster: PeerCluster): number {
  return cluster.events.filter(({ event }) => event.kind === "roleChanged" && event.state === "looking")
    .length;
}

function create(client: HarnessClient, path: string): HarnessClient {
  client.request(OpCode.create, zk.createBody(path));
  return client;
}

/** Makes the leader treat these followers as Apache servers. */
function treatAsApache(cluster: PeerCluster, ...sids: number[]): void {
  const { learners } = roleIn(cluster, cluster.leader()!, Leader);
  for (const learner of learners.values()) if (sids.includes(learner.sid)) learner.protocolVersion = 0x10000;
}

describe("a hand-over", () => {
  test.each([
    ["the leader", 3],
    ["the successor", 1],
    ["another follower", 2],
    ["an observer", 4],
  ])("that is requested at %s needs no election, and keeps all clients", (_, at) => {
    const cluster = servingCluster(3, 1, HOLDING);
    const clients = [1, 2, 3, 4].map((sid) => cluster.connect(sid));
    const before = searches(cluster);
    transfer(cluster, at, 1);
    // At most one retry, of a connection that arrived before the successor's port was open.
    cluster.advance(10);
    expect(results(cluster, at)).toMatchObject([{ outcome: "handedOver", leader: 1 }]);
    expect([cluster.leader(), searches(cluster)]).toEqual([1, before]);
    expect(clients.map((client, index) => zk.create(client, `/${index}`))).toEqual([0, 0, 0, 0]);
    expectAgreement(cluster);
  });

  /** Server 1 has replied to the offer, but its disk delays a write of server 2's client. */
  function draining(): { cluster: PeerCluster; clients: HarnessClient[] } {
    const cluster = servingCluster(3, 0, HOLDING);
    const clients = [2, 3].map((sid) => cluster.connect(sid));
    cluster.hold(1, 3);
    transfer(cluster, 3, 1);
    cluster.slowDisks.add(1);
    expect(zk.create(clients[0]!, "/before")).toBe(0);
    cluster.release();
    create(clients[0]!, "/forwarded").request(OpCode.sync, Uint8Array.from([0, 0, 0, 1, ...bytes("/")]));
    create(clients[1]!, "/own");
    expect(clients.map(({ frames }) => frames.length)).toEqual([0, 0]);
    return { cluster, clients };
  }

  test("waits until the successor has every write, and the held writes go to the new leader", () => {
    const { cluster, clients } = draining();
    expect(cluster.leader()).toBe(3);
    cluster.slowDisks.delete(1);
    cluster.persist(1);
    cluster.advance(10);
    expect(cluster.leader()).toBe(1);
    expect([clients[0]!.reply().err, clients[0]!.reply().err, clients[1]!.reply().err]).toEqual([0, 0, 0]);
  });

  test.each([
    ["stalls", (cluster: PeerCluster) => cluster.advance(DRAIN_MAX_MS), /not acknowledged/],
    ["dies", (cluster: PeerCluster) => cluster.kill(1), /disconnected/],
  ])(
    "is aborted if the successor %s, and the held requests get their replies in order",
    (_, fail, reason) => {
      const { cluster, clients } = draining();
      const received: number[] = [];
      cluster.arrived = ({ type }, _from, to) => void (to === 2 && received.push(type));
      fail(cluster);
      expect(results(cluster, 3)).toEqual([
        { outcome: "failed", leader: 3, message: expect.stringMatching(reason) },
      ]);
      expect(clients.map(({ frames }) => frames.length)).toEqual([2, 1]);
      expect(received.lastIndexOf(PacketType.COMMIT)).toBeLessThan(received.indexOf(PacketType.SYNC));
    },
  );

  test("holds no write for a successor that does not reply", () => {
    const cluster = servingCluster(3);
    cluster.hold(1, 3);
    transfer(cluster, 2, 1);
    write(cluster, 3, "/meanwhile");
    cluster.advance(OFFER_MAX_MS);
    expect(results(cluster, 2)).toMatchObject([{ outcome: "failed", leader: 3 }]);
  });

  test("skips a follower that is stopping", () => {
    const cluster = servingCluster(3);
    cluster.step(1, { kind: "stopping" });
    transfer(cluster, 3, 1);
    transfer(cluster, 3);
    cluster.advance(10);
    expect(results(cluster, 3)).toMatchObject([{ outcome: "failed" }, { outcome: "handedOver", leader: 2 }]);
  });

  test("falls back to an election within syncLimit if the successor stops responding at the last step", () => {
    const cluster = servingCluster(3);
    write(cluster, 3, "/kept");
    cluster.arrived = ({ type }, from) =>
      void (type === PacketType.SUCCESSION && from === 1 && cluster.mute(1));
    transfer(cluster, 3, 1);
    cluster.until(() => results(cluster, 3).length > 0, 6 * TICK_MS);
    expect(results(cluster, 3)[0]!.message).toMatch(/ordinary election, because server 1 did not take over/);
    expect(hasNode(cluster, cluster.leader()!, "/kept")).toBe(true);
  });

  test("that names a server without a committed write gets no quorum", () => {
    const cluster = servingCluster(3);
    const client = cluster.connect(3);
    cluster.hold(3, 1);
    expect(zk.create(client, "/kept")).toBe(0);
    const packet = { type: PacketType.HANDOVER, zxid: cluster.peer(3).lastZxid, authinfo: null };
    const data = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1);
    // Dialed links count down from -1.
    for (const sid of [1, 2])
      for (let link = -5; link < 0; link++)
        cluster.step(sid, { kind: "packet", link, packet: { ...packet, data } });
    expect([cluster.peer(1).state, cluster.peer(2).leaderSid === 3]).toEqual(["leading", false]);
    cluster.kill(3);
    cluster.release();
    untilServing(cluster, 1, 2);
    expect([cluster.leader(), hasNode(cluster, 1, "/kept")]).toEqual([2, true]);
  });

  test.each([
    [3, "unchanged", /already leads/],
    [4, "rejected", /not a voter/],
    [9, "rejected", /not a voter/],
    [1, "rejected", /not in sync/],
  ])("to server %i is %s", (successor, outcome, message) => {
    const cluster = servingCluster(3, 1);
    cluster.kill(1);
    transfer(cluster, 2, successor);
    expect(results(cluster, 2)).toEqual([{ outcome, leader: 3, message: expect.stringMatching(message) }]);
  });

  test("by a reconfig proposes nothing after it, and the successor takes the held writes", () => {
    const cluster = servingCluster(3, 0, { ...HOLDING, server: RECONFIG_OPEN });
    const operator = cluster.connect(1);
    const client = cluster.connect(2);
    const before = searches(cluster);
    cluster.hold(3, 1, 2);
    reconfig(operator, { leavingServers: "3" });
    const logged = cluster.store(3).log.length;
    create(client, "/held");
    expect(cluster.store(3).log).toHaveLength(logged);
    cluster.release();
    cluster.advance(10);
    expect([operator.reply().err, client.reply().err, searches(cluster)]).toEqual([0, 0, before]);
  });
});

describe("with Apache followers", () => {
  test("a quorum of Menagerie servers hands over, and the others join", () => {
    const cluster = servingCluster(3);
    treatAsApache(cluster, 2);
    transfer(cluster, 3);
    untilServing(cluster, 1, 2, 3);
    expect(results(cluster, 3)).toMatchObject([{ outcome: "handedOver", leader: 1 }]);
  });

  test("the leader otherwise abstains from an ordinary election, and reports that", () => {
    const cluster = servingCluster(3);
    treatAsApache(cluster, 1, 2);
    transfer(cluster, 3);
    untilServing(cluster, 1, 2, 3);
    const message = expect.stringMatching(/ordinary election, because every possible successor runs Apache/);
    expect(results(cluster, 3)).toEqual([{ outcome: "elected", leader: 2, message }]);
  });

  test("the requested successor wins the election although its vote is late", () => {
    const cluster = servingCluster(3);
    treatAsApache(cluster, 2);
    // It answers the ping, and stalls before it notices that the leader has stepped down.
    cluster.hold(2, 3);
    transfer(cluster, 3, 2);
    cluster.stall(2, 1500, () => cluster.release(), 100);
    untilServing(cluster, 1, 2, 3);
    expect(results(cluster, 3)).toMatchObject([{ outcome: "elected", leader: 2 }]);
  });

  test("the election begins only when the requested successor has the last txn", () => {
    const cluster = servingCluster(3);
    treatAsApache(cluster, 2);
    const client = cluster.connect(3);
    const before = searches(cluster);
    cluster.slowDisks.add(2);
    expect(zk.create(client, "/last")).toBe(0);
    transfer(cluster, 3, 2);
    cluster.advance(DRAIN_MAX_MS - 1);
    expect(searches(cluster)).toBe(before);
    cluster.slowDisks.delete(2);
    cluster.persist(2);
    untilServing(cluster, 1, 2, 3);
    expect(results(cluster, 3)).toMatchObject([{ outcome: "elected", leader: 2 }]);
  });

  test.each([undefined, 2])(
    "the old leader backs the remaining follower if the other one fails during the election (requested: %s)",
    (requested) => {
      const cluster = servingCluster(3);
      treatAsApache(cluster, 1, 2);
      transfer(cluster, 3, requested);
      cluster.kill(2);
      cluster.until(() => cluster.leader() === 1, 1000);
      untilServing(cluster, 1, 3);
      expect(results(cluster, 3)).toMatchObject([{ outcome: "elected", leader: 1 }]);
    },
  );

  test("the old leader is a candidate again after 2 s if no running follower has its last txn", () => {
    const cluster = servingCluster(3);
    treatAsApache(cluster, 1, 2);
    const client = cluster.connect(3);
    cluster.kill(1);
    expect(zk.create(client, "/last")).toBe(0);
    const behind = structuredClone(cluster.store(1).log);
    cluster.start(1);
    untilServing(cluster, 1);
    treatAsApache(cluster, 1);
    transfer(cluster, 3);
    cluster.kill(1, 2);
    cluster.store(1).log = behind;
    cluster.start(1);
    cluster.until(() => cluster.leader() === 3, 2500);
    expect(results(cluster, 3)).toMatchObject([{ outcome: "failed", leader: 3 }]);
  });

  test.each([1, 2])("the leader keeps its role and its writes if follower %i has just frozen", (frozen) => {
    const cluster = servingCluster(3);
    treatAsApache(cluster, 1, 2);
    const client = cluster.connect(3);
    cluster.mute(frozen);
    transfer(cluster, 3, 1);
    expect(zk.create(client, "/meanwhile")).toBe(0);
    cluster.advance(2000);
    const message = expect.stringContaining(`server ${frozen} failed to answer`);
    expect(results(cluster, 3)).toEqual([{ outcome: "failed", leader: 3, message }]);
    expect(cluster.peer(3).currentEpoch).toBe(1);
  });

  test("the leader keeps leading if the followers are not a quorum without it", () => {
    const cluster = servingCluster(2);
    treatAsApache(cluster, 1);
    transfer(cluster, 2);
    expect(results(cluster, 2)).toMatchObject([{ outcome: "rejected", leader: 2 }]);
  });
});
