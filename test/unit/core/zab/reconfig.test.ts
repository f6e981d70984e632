import { describe, expect, test } from "vitest";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { ServedLearner } from "../../../../src/core/zab/serving-learners/served-learner.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { GetDataResponse } from "../../../../src/protocol/operations/get-data.ts";
import { ReconfigRequest } from "../../../../src/protocol/records/proto.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { range } from "../../../support/data/storage.ts";
import { servingCluster, startServing, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import { endSync, followFakeLeader, lead } from "../../../support/zab/fake-leader.ts";
import { joinAs, reconfigTxn } from "../../../support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { memberLine, RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

const started = (voters: number): PeerCluster => servingCluster(voters, 0, { server: RECONFIG_OPEN });

describe("reconfig", () => {
  test("the first leader gives the configuration its version", () => {
    const cluster = started(3);
    for (const sid of [1, 2, 3]) {
      const { view, database } = cluster.peer(sid);
      expect(view.committed.version.toString(16)).toBe("100000000");
      expect(view.lastSeen).toBeNull();
      const node = database.tree.lookup("/zookeeper/config");
      expect(new TextDecoder().decode(database.tree.data(node)!)).toBe(formatMembership(view.committed));
    }
  });

  test("a late server finds the leader, whichever server sends it the configuration first", () => {
    const cluster = new PeerCluster(membershipOf(3), { server: RECONFIG_OPEN });
    // Makes the leader reply first.
    Object.assign(cluster.store(1), { accepted: 1, current: 1 });
    startServing(cluster, 1, 2);
    expect(cluster.leader()).toBe(1);
    startServing(cluster, 3);
    expect(cluster.peer(3).view.committed.version).toBe(cluster.peer(1).view.committed.version);
  });

  test("a server joins, becomes a voter, and the others can leave", () => {
    const cluster = started(3);
    const client = cluster.connect(1);
    const joiner = membershipOf(4);
    cluster.add(4, {
      ...joiner,
      servers: joiner.servers.slice(0, 3).concat({ ...joiner.servers[3]!, peerType: "observer" }),
    });
    untilServing(cluster, 4);
    expect(reconfig(client, { joiningServers: memberLine(4) })).toBe(ErrorCode.OK);
    for (const sid of [1, 2, 3, 4]) expect(cluster.peer(sid).view.committed.servers).toHaveLength(4);
    untilServing(cluster, 1, 2, 3, 4);
    expect(zk.create(client, "/with-four")).toBe(0);
    expect(reconfig(client, { leavingServers: "2" })).toBe(ErrorCode.OK);
    cluster.kill(2);
    cluster.kill(4);
    expect(zk.create(client, "/with-two-of-three")).toBe(0);
  });

  test("rejections", () => {
    const cluster = started(3);
    const client = cluster.connect(2);
    expect(reconfig(client, { joiningServers: memberLine(9), curConfigId: 5 })).toBe(ErrorCode.BADVERSION);
    expect(reconfig(client, { joiningServers: "server.9=nonsense" })).toBe(ErrorCode.BADARGUMENTS);
    expect(reconfig(client, { newMembers: `${memberLine(7)},${memberLine(8)},${memberLine(9)}` })).toBe(
      ErrorCode.NEWCONFIGNOQUORUM,
    );
    expect(zk.create(client, "/still-here", { data: bytes("x") })).toBe(0);
  });

  test("an observer acknowledges nothing, so it is not part of the quorum that a new configuration needs", () => {
    const cluster = new PeerCluster(membershipOf(3, 1), { server: RECONFIG_OPEN });
    startServing(cluster, 1, 2, 3, 4);
    const leader = cluster.leader()!;
    const client = cluster.connect(leader);
    expect(reconfig(client, { newMembers: `${memberLine(leader)},${memberLine(4)}` })).toBe(
      ErrorCode.NEWCONFIGNOQUORUM,
    );
    expect(reconfig(client, { joiningServers: memberLine(4) })).toBe(ErrorCode.OK);
    cluster.until(() => cluster.peer(4).state === "following" && cluster.peer(4).isServing);
    expect(reconfig(client, { newMembers: `${memberLine(leader)},${memberLine(4)}` })).toBe(ErrorCode.OK);
  });

  test("F48: the removal of the leader hands over to another server without an election", () => {
    const cluster = started(4);
    const before = cluster.leader()!;
    const client = cluster.connect(1);
    reconfig(client, { leavingServers: String(before) });
    cluster.until(() => cluster.leader() !== undefined && cluster.leader() !== before);
    untilServing(cluster, 1, 2, 3, 4);
    expect(cluster.peer(1).currentEpoch).toBe(2);
    expect(zk.create(cluster.connect(before), "/through-the-removed")).toBe(0);
    for (const sid of [1, 2, 3, 4]) expect(cluster.peer(sid).view.committed.servers).toHaveLength(3);
  });

  test("a server that joins while a reconfig is proposed does not treat it as committed", () => {
    const cluster = started(3);
    const client = cluster.connect(3);
    const before = cluster.peer(3).view.committed.version;
    // Nothing is committed, because no ACK arrives.
    cluster.slowDisks.add(1).add(2);
    reconfig(client, { joiningServers: memberLine(2, "observer") });
    const proposed = cluster.peer(3).view.lastSeen!.version;
    cluster.add(4, cluster.peer(3).view.committed);
    untilServing(cluster, 4);
    for (const sid of [3, 4]) {
      expect(cluster.peer(sid).view.committed.version).toBe(before);
      expect(cluster.peer(sid).view.lastSeen?.version).toBe(proposed);
    }
  });

  test("a leader that completes an earlier reconfig which removes its vote hands over to a voter", () => {
    const cluster = started(3);
    const client = cluster.connect(3);
    cluster.slowDisks.add(1).add(2);
    reconfig(client, { joiningServers: memberLine(3, "observer") });
    const proposed = cluster.peer(3).view.lastSeen!.version;
    cluster.until(() => cluster.peer(3).state === "looking");
    cluster.slowDisks.clear();
    for (const sid of [1, 2]) cluster.persist(sid);
    untilServing(cluster, 1, 2, 3);
    expect(cluster.leader()).not.toBe(3);
    for (const sid of [1, 2, 3]) expect(cluster.peer(sid).view.committed.version).toBe(proposed);
    expect(cluster.peer(3).state).toBe("observing");
  });
});

test.each([4, 5])(
  "one of %i voters has left only once the old and the new majority have that on disk",
  (count) => {
    const voters = range(1, count);
    for (const slow of [[1], [2], [1, 2], [2, 3], [1, count], [2, count], [1, 2, 3]]) {
      const cluster = started(count);
      const client = cluster.connect(count);
      for (const sid of slow) cluster.slowDisks.add(sid);
      const isDurable = [voters, voters.slice(1)].every(
        (all) => all.filter((sid) => !slow.includes(sid)).length > all.length / 2,
      );
      expect(reconfig(client, { leavingServers: "1" }), `slow disks: ${slow}`).toBe(
        isDurable ? ErrorCode.OK : Number.NaN,
      );
    }
  },
);

test("the reply to a reconfig has the new configuration", () => {
  const cluster = started(3);
  const request = { joiningServers: null, leavingServers: "1", newMembers: null, curConfigId: -1 };
  const { body } = cluster.connect(3).call(OpCode.reconfig, ReconfigRequest.encode(request));
  expect(new TextDecoder().decode(GetDataResponse.read(body).data!)).toBe(
    formatMembership(cluster.peer(3).view.committed),
  );
});

test("a leader whose quorum port moves hands over to another voter", () => {
  const cluster = started(3);
  reconfig(cluster.connect(1), { joiningServers: memberLine(3).replace("2888", "2889") });
  expect(cluster.peer(3).state).toBe("following");
});

test("a leader that leaves proposes nothing later, and names a voter that has all proposals", () => {
  const cluster = new PeerCluster(membershipOf(3), { server: RECONFIG_OPEN });
  startServing(cluster, 2, 3);
  const ahead = joinAs(cluster.connectFakePeer(3), 1, 0).send(PacketType.ACK, makeZxid(1, 0));
  const operator = cluster.connect(3);
  const writer = cluster.connect(3);
  reconfig(operator, { leavingServers: "3" });
  cluster.hold(2, 3);
  writer.request(OpCode.create, zk.createBody("/later"));
  const last = ahead.received.at(-1)!.zxid;
  ahead.send(PacketType.ACK, last);
  const { data, zxid } = ahead.received.find(({ type }) => type === PacketType.COMMITANDACTIVATE)!;
  expect([zxid, cluster.store(2).log.at(-1)!.zxid]).toEqual([last, last]);
  expect(Buffer.from(data!).readBigInt64BE()).toBe(2n);
});

test("an observer counts towards a quorum only if a pending reconfig promotes it", () => {
  const observer = Object.assign(new ServedLearner(1, "s4", 0, 0), { sid: 4, isObserver: true });
  const counts = [null, membershipOf(3, 2), membershipOf(4)].map((lastSeen) =>
    observer.countsIn({ committed: membershipOf(3, 1), lastSeen }),
  );
  expect(counts).toEqual([false, false, true]);
});

test("the configuration in Apache's NEWLEADER is not treated as committed while its txn is only proposed", () => {
  const { cluster, leaders } = followFakeLeader({ server: RECONFIG_OPEN });
  const version = makeZxid(9, 1);
  const text = formatMembership({ ...membershipOf(3), version });
  const leader = lead(leaders[0]!, 9).send(PacketType.DIFF, 0);
  endSync(leader.send(PacketType.PROPOSAL, version, reconfigTxn(version, text)), 9, text);
  expect(cluster.peer(1).isServing).toBe(true);
  expect(cluster.peer(1).view).toMatchObject({ committed: { version: 0 }, lastSeen: { version } });
});

test("a follower records the configuration in NEWLEADER as proposed, and commits it at UPTODATE", () => {
  const { cluster, leaders } = followFakeLeader({ server: RECONFIG_OPEN });
  const version = makeZxid(9, 0);
  const leader = lead(leaders[0]!, 9).send(PacketType.DIFF, 0);
  leader.send(PacketType.NEWLEADER, version, bytes(formatMembership({ ...membershipOf(3), version })));
  expect(cluster.peer(1).view).toMatchObject({ committed: { version: 0 }, lastSeen: { version } });
  leader.send(PacketType.UPTODATE, -1);
  expect(cluster.peer(1).view).toMatchObject({ committed: { version }, lastSeen: null });
});
