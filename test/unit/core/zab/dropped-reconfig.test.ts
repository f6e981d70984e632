import { describe, expect, test } from "vitest";
import { encodeNotification } from "../../../../src/core/election/notification.ts";
import type { ServerOptions } from "../../../../src/core/pipeline/server-options.ts";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import { PacketType } from "../../../../src/core/zab/packets.ts";
import { Peer } from "../../../../src/core/zab/peer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SetDataRequest } from "../../../../src/protocol/records/proto.ts";
import { makeZxid, type Zxid } from "../../../../src/protocol/zxid.ts";
import { bytes } from "../../../support/core/core-client.ts";
import type { DeepPartial } from "../../../support/core/server-options.ts";
import { startServing, untilServing } from "../../../support/zab/cluster-fixtures.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";
import type { FakePeer } from "../../../support/zab/fake-peer.ts";
import { errorTxn, int, OURS, reconfigTxn } from "../../../support/zab/foreign-messages.ts";
import { lonePeerOptions } from "../../../support/zab/lone-peer.ts";
import { PeerCluster } from "../../../support/zab/peer-cluster.ts";
import { RECONFIG_OPEN } from "../../../support/zab/reconfiguring.ts";

const { COMMIT, DIFF, LEADERINFO, NEWLEADER, PROPOSAL, SNAP, TRUNC } = PacketType;

const CONFIGURATION = new TextEncoder().encode(formatMembership(membershipOf(3)));

/** A reconfig that removes server 3, as a txn. */
function reconfigAt(zxid: Zxid) {
  const { servers, hierarchy } = membershipOf(3);
  const without3 = { servers: servers.filter(({ id }) => id !== 3), hierarchy, version: zxid };
  return reconfigTxn(zxid, formatMembership(without3));
}

/**
 * Server 2 of three follows a leader that the test impersonates, until their link breaks. It then forms an ensemble
 * with server 1. Returns the cluster.
 */
function followsUntil(
  act: (leader: FakePeer, cluster: PeerCluster) => void,
  log: readonly Uint8Array[] = [],
  server: DeepPartial<ServerOptions> = RECONFIG_OPEN,
): PeerCluster {
  const cluster = new PeerCluster(membershipOf(3), { server });
  const store = cluster.store(2);
  store.log.push(...log.map((bytes, at) => ({ zxid: makeZxid(1, at + 1), bytes })));
  store.accepted = store.current = log.length > 0 ? 1 : 0;
  const accepted = cluster.impersonate(3);
  cluster.start(2);
  for (const [from, state] of [
    [3, "leading"],
    [1, "following"],
  ] as const) {
    const vote = { leader: 3, zxid: makeZxid(1, 9), electionEpoch: 1, peerEpoch: 9, version: 2 };
    const payload = encodeNotification({ ...vote, state }, CONFIGURATION);
    cluster.step(2, { kind: "notification", from, payload });
  }
  cluster.until(() => accepted.length > 0);
  act(accepted[0]!.send(LEADERINFO, makeZxid(9, 0), int(OURS)), cluster);
  cluster.step(2, { kind: "linkDown", link: -1, reason: "reset" });
  cluster.start(1);
  untilServing(cluster, 1, 2);
  return cluster;
}

describe("no server completes a reconfig that is no longer, or never was, in the log (F46)", () => {
  test("its proposal arrived during an unfinished sync", () => {
    const cluster = followsUntil((leader) => {
      leader.send(DIFF, 0).send(PROPOSAL, makeZxid(9, 1), reconfigAt(makeZxid(9, 1)));
    });
    expect(cluster.leader()).toBe(2);
    for (const sid of [1, 2]) {
      expect(cluster.peer(sid).view).toMatchObject({
        committed: { version: makeZxid(10, 0) },
        lastSeen: null,
      });
    }
  });

  test("a leader truncated it, and then disconnected", () => {
    const first = makeZxid(1, 1);
    const cluster = followsUntil(
      (leader) => leader.send(TRUNC, first),
      [errorTxn(first), reconfigAt(makeZxid(1, 2))],
    );
    expect(cluster.peer(2).lastZxid).toBe(first);
    for (const sid of [1, 2]) {
      expect(cluster.peer(sid).view).toMatchObject({
        committed: { version: makeZxid(10, 0) },
        lastSeen: null,
      });
    }
  });

  test("a leader's snapshot replaced the log that had it, and the leader then disconnected", () => {
    const last = makeZxid(8, 1);
    const cluster = followsUntil(
      (leader, cluster) => {
        leader.send(SNAP, last);
        cluster.step(2, { kind: "snapshotReceived", link: -1, database: cluster.databaseAt(last) });
        cluster.crashes = (sid, step) => {
          if (step.kind === "job" && step.job === "installSnapshot")
            cluster.step(sid, { kind: "linkDown", link: -1, reason: "reset" });
          return false;
        };
        leader.send(NEWLEADER, makeZxid(9, 0), CONFIGURATION);
      },
      [errorTxn(makeZxid(1, 1)), reconfigAt(makeZxid(1, 2))],
    );
    expect(cluster.peer(2).lastZxid).toBe(last);
    for (const sid of [1, 2]) {
      expect(cluster.peer(sid).view).toMatchObject({
        committed: { version: makeZxid(10, 0) },
        lastSeen: null,
      });
    }
  });

  test("it was logged while reconfig was enabled, and reconfig is now disabled", () => {
    const zxid = makeZxid(8, 1);
    const cluster = followsUntil(
      (leader) => {
        leader.send(DIFF, zxid).send(PROPOSAL, zxid, reconfigAt(zxid)).send(COMMIT, zxid);
        leader.send(NEWLEADER, makeZxid(9, 0));
      },
      [],
      { allowsReconfig: false },
    );
    expect(cluster.leader()).toBe(2);
    for (const sid of [1, 2]) {
      expect(cluster.peer(sid).lastZxid).toBe(zxid);
      expect(cluster.peer(sid).view).toMatchObject({ committed: { version: 0 }, lastSeen: null });
    }
  });

  test("its leftover file is older than the committed configuration", () => {
    const { servers, hierarchy } = membershipOf(3);
    const at = (version: number) => ({ servers, hierarchy, version: makeZxid(1, version) });
    const view = (lastSeen: number) =>
      new Peer(lonePeerOptions(1, { committed: at(5), lastSeen: at(lastSeen) })).view;
    expect(view(4).lastSeen).toBeNull();
    expect(view(5).lastSeen).toBeNull();
    expect(view(6).lastSeen).toMatchObject(at(6));
  });

  test("a client wrote its text to the config znode, without a reconfig", () => {
    const cluster = new PeerCluster(membershipOf(3), { server: RECONFIG_OPEN });
    startServing(cluster, 1, 2, 3);
    const { servers, hierarchy } = membershipOf(3);
    const text = formatMembership({ servers: servers.slice(0, 2), hierarchy, version: makeZxid(7, 7) });
    const body = SetDataRequest.encode({ path: "/zookeeper/config", data: bytes(text), version: -1 });
    expect(cluster.connect(1).call(OpCode.setData, body).err).toBe(0);
    cluster.kill(3);
    untilServing(cluster, 1, 2);
    for (const sid of [1, 2]) expect(cluster.peer(sid).view.committed.version).toBe(makeZxid(1, 0));
  });
});
