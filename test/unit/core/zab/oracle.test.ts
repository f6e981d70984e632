import { describe, expect, test } from "vitest";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import {
  serving,
  servingCluster,
  startServing,
  untilServing,
  write,
} from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf, TICK_MS } from "../../../support/zab/ensemble-defaults.ts";
import { expectAgreement, hasNode, notices } from "../../../support/zab/findings.ts";
import { create, grant, pair, rules } from "../../../support/zab/oracle-pair.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { memberLine, RECONFIG_OPEN, reconfig } from "../../../support/zab/reconfiguring.ts";

const LONG_MS = 30 * TICK_MS;

function leaveAlone(cluster: PeerCluster, sid: number): PeerCluster {
  grant(cluster, sid);
  cluster.kill(3 - sid);
  cluster.advance(LONG_MS);
  return cluster;
}

describe("two voters with an oracle", () => {
  test.each([1, 2])("server %i serves alone once it is allowed to, and the other catches up later", (sid) => {
    const cluster = pair({}, 1);
    write(cluster, sid, "/before");
    cluster.kill(3 - sid);
    cluster.advance(LONG_MS);
    expect(cluster.leader()).toBeUndefined();
    grant(cluster, sid);
    untilServing(cluster, sid, 3);
    write(cluster, 3, "/through-the-observer");
    expect(notices(cluster, sid)).toContain(`leading without server ${3 - sid}`);
    startServing(cluster, 3 - sid);
    expect(["/before", "/through-the-observer"].map((path) => hasNode(cluster, 3 - sid, path))).toEqual([
      true,
      true,
    ]);
    expectAgreement(cluster);
  });

  test("a leader keeps its clients, and commits the waiting writes a tick after it has lost its follower", () => {
    const cluster = pair();
    const client = cluster.connect(2);
    grant(cluster, 2);
    cluster.advance(TICK_MS);
    cluster.kill(1);
    create(client, "/a");
    cluster.advance(TICK_MS - 1);
    expect(client.frames).toEqual([]);
    cluster.advance(TICK_MS);
    expect(client.reply().err).toBe(0);
  });

  test("a leader that is alone expires sessions", () => {
    const cluster = leaveAlone(pair(), 2);
    const { sessions } = cluster.peer(2).database;
    cluster.drop(cluster.connect(2, 4 * TICK_MS));
    expect(sessions.size).toBe(1);
    cluster.advance(6 * TICK_MS);
    expect(sessions.size).toBe(0);
  });

  test("a grant does not replace the acknowledgement of a partner that has come back", () => {
    const cluster = leaveAlone(pair(), 2);
    startServing(cluster, 1);
    const client = cluster.connect(2);
    cluster.slowDisks.add(1);
    create(client, "/a");
    cluster.advance(3 * TICK_MS);
    expect(client.frames).toEqual([]);
    cluster.persist(1);
    expect(client.reply().err).toBe(0);
  });

  test("a grant does not replace the server's own disk", () => {
    const cluster = leaveAlone(pair(), 2);
    const client = cluster.connect(2);
    cluster.slowDisks.add(2);
    create(client, "/a");
    cluster.advance(TICK_MS);
    expect(client.frames).toEqual([]);
    cluster.persist(2);
    expect(client.reply().err).toBe(0);
  });

  test.each([
    ["is withdrawn", false],
    ["cannot be read because the device hangs", undefined],
  ])("when the grant %s, the very next write is not acknowledged and the leader steps down", (_, answer) => {
    const cluster = leaveAlone(pair(), 2);
    const client = cluster.connect(2);
    cluster.oracle = () => answer;
    create(client, "/a");
    cluster.advance(LONG_MS);
    expect(client.frames).toEqual([]);
    expect(cluster.leader()).toBeUndefined();
  });

  test("a leader that is alone starts the next epoch when its counter is exhausted", () => {
    const cluster = leaveAlone(pair({ ensemble: { counterMax: 3 } }), 2);
    write(cluster, 2, "/a", "/b", "/c", "/d");
    expect(cluster.peer(2).currentEpoch).toBe(4);
  });

  test("a dead partner can be replaced by a reconfig", () => {
    const cluster = leaveAlone(pair({ server: RECONFIG_OPEN }), 2);
    cluster.add(3, membershipOf(3));
    untilServing(cluster, 3);
    expect(reconfig(cluster.connect(2), { joiningServers: memberLine(3), leavingServers: "1" })).toBe(0);
    cluster.advance(LONG_MS);
    const client = cluster.connect(2);
    cluster.slowDisks.add(3);
    expect(create(client, "/needs-the-new-partner").frames).toEqual([]);
    cluster.kill(3);
    cluster.advance(2 * TICK_MS);
    expect(client.reply().err).toBe(0);
  });

  test("a reconfig from three voters to two makes the oracle count", () => {
    const cluster = servingCluster(3, 0, { ensemble: { rules }, server: RECONFIG_OPEN });
    grant(cluster, 3);
    expect(reconfig(cluster.connect(3), { leavingServers: "1" })).toBe(0);
    cluster.advance(LONG_MS);
    const client = cluster.connect(3);
    cluster.slowDisks.add(2);
    expect(create(client, "/needs-the-partner").frames).toEqual([]);
    cluster.kill(2);
    cluster.advance(2 * TICK_MS);
    expect(client.reply().err).toBe(0);
  });

  test.each([
    ["three voters", () => servingCluster(3, 0, { ensemble: { rules } })],
    ["no oraclePath", () => servingCluster(2)],
  ])("with %s the oracle is never queried", (_, start) => {
    const cluster = start();
    cluster.oracle = () => expect.unreachable();
    cluster.kill(...[...cluster.nodes.keys()].slice(1));
    cluster.advance(LONG_MS);
    expect(cluster.leader()).toBeUndefined();
    expect(cluster.peer(1).currentEpoch).toBe(1);
  });
});

describe("an oracle that grants the wrong server", () => {
  test("cannot make an empty server lead", () => {
    const cluster = new PeerCluster(membershipOf(2), { ensemble: { rules } });
    cluster.start(1);
    expect(leaveAlone(cluster, 1).leader()).toBeUndefined();
    expect(notices(cluster, 1).match(/has never been part of the ensemble/g)).toHaveLength(1);
  });

  test("loses nothing if the server with the newer data boots a little later", () => {
    const cluster = leaveAlone(pair(), 2);
    write(cluster, 2, "/alone");
    cluster.kill(2);
    grant(cluster, 1);
    cluster.start(1);
    cluster.advance(3 * TICK_MS);
    startServing(cluster, 2);
    expect(hasNode(cluster, 1, "/alone")).toBe(true);
  });

  test.each([
    { ahead: 2, diesAt: PacketType.DIFF, line: "it had not caught up with its leader" },
    { ahead: 1, diesAt: PacketType.FOLLOWERINFO, line: "server 1 has newer data" },
  ])("cannot make a server lead that knows that it is behind: $line", ({ ahead, diesAt, line }) => {
    const behind = 3 - ahead;
    const cluster = leaveAlone(pair(), ahead);
    write(cluster, ahead, "/alone");
    cluster.arrived = ({ type }) => void (type === diesAt && cluster.kill(ahead));
    cluster.start(behind);
    expect(leaveAlone(cluster, behind).leader()).toBeUndefined();
    expect(notices(cluster, behind)).toContain(line);
    // A restart is how the operator accepts the loss.
    cluster.kill(behind);
    startServing(cluster, behind);
  });

  test("causes two leaders in a partition, and the one with the higher epoch keeps its data", () => {
    const cluster = pair();
    grant(cluster, 1, 2);
    cluster.cut(1, 2);
    cluster.advance(LONG_MS);
    for (const sid of [1, 2]) write(cluster, sid, `/of-${sid}`);
    grant(cluster, 2);
    cluster.heal();
    cluster.advance(LONG_MS);
    expect([serving(cluster, 1), hasNode(cluster, 1, "/of-1")]).toEqual([false, true]);
    cluster.kill(2);
    cluster.start(2);
    untilServing(cluster, 1, 2);
    expect(["/of-1", "/of-2"].map((path) => hasNode(cluster, 1, path))).toEqual([true, false]);
    expectAgreement(cluster);
  });

  test("can lose writes, but cannot leave two different trees with the same zxid", () => {
    const cluster = pair();
    cluster.kill(1, 2);
    grant(cluster, 1, 2);
    for (const sid of [1, 2]) {
      startServing(cluster, sid);
      write(cluster, sid, `/of-${sid}`);
      cluster.kill(sid);
    }
    startServing(cluster, 1, 2);
    expectAgreement(cluster);
  });
});

test("each change of the oracle's decision is logged once", () => {
  const cluster = leaveAlone(pair(), 2);
  grant(cluster);
  cluster.advance(LONG_MS);
  expect(notices(cluster, 2).match(/(no longer )?allows(?= this server to work alone)/g)).toEqual([
    "allows",
    "no longer allows",
  ]);
});
