import { describe, expect, test, vi } from "vitest";
import { Leadership } from "../../../../../src/core/zab/leader/leadership.ts";
import { SyncRounds } from "../../../../../src/core/zab/leader/sync-rounds.ts";
import { Learner } from "../../../../../src/core/zab/learner/learner.ts";
import { PacketType } from "../../../../../src/core/zab/packets.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { ExistsRequest } from "../../../../../src/protocol/records/proto.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";
import { bytes, zk } from "../../../../support/core/core-client.ts";
import type { HarnessClient } from "../../../../support/core/core-harness.ts";
import { override } from "../../../../support/override.ts";
import { roleIn, servingCluster, untilServing, write } from "../../../../support/zab/cluster-fixtures.ts";
import { ENSEMBLE_OPTIONS, TICK_MS } from "../../../../support/zab/ensemble-defaults.ts";
import { leaderParts, newProposals } from "../../../../support/zab/leader-parts.ts";
import type { PeerCluster } from "../../../../support/zab/peer-cluster.ts";
import { RECONFIG_OPEN, reconfig } from "../../../../support/zab/reconfiguring.ts";

/** The followers keep a leader that they do not hear. */
const PATIENT = { ensemble: { detectionTimeMs: 0 } };

function sync(client: HarnessClient): HarnessClient {
  client.request(OpCode.sync, Uint8Array.from([0, 0, 0, 1, ...bytes("/")]));
  return client;
}

/** Records the types of the packets that `to` receives from now on. */
function packetsTo(cluster: PeerCluster, to: number): number[] {
  const types: number[] = [];
  cluster.arrived = ({ type }, _from, sid) => void (sid === to && types.push(type));
  return types;
}

describe("a sync", () => {
  test.each([
    ["the leader", 5],
    ["a follower", 4],
    ["an observer", 6],
  ])("at %s waits until a quorum has confirmed the leader", (_, sid) => {
    const cluster = servingCluster(5, 1, PATIENT);
    const client = cluster.connect(sid);
    cluster.hold(5, 1, 2, 3);
    for (const follower of [1, 2, 3]) cluster.hold(follower, 5);
    sync(client);
    cluster.advance(TICK_MS);
    expect(client.frames).toEqual([]);
    cluster.release();
    expect(client.reply().err).toBe(0);
  });

  test("at an observer behind an observer master waits for the leader's quorum", () => {
    const cluster = servingCluster(5, 1, { ensemble: { observerMasterPort: 2191 } });
    const client = cluster.connect(6);
    const { masterSid } = roleIn(cluster, 6, Learner);
    expect(masterSid).not.toBe(5);
    cluster.hold(5, ...[1, 2, 3, 4].filter((sid) => sid !== masterSid));
    expect(sync(client).frames).toEqual([]);
    cluster.release();
    expect(client.reply().err).toBe(0);
  });

  test("at the leader shows an earlier write that is committed together with a later one", () => {
    const cluster = servingCluster(3);
    const writer = cluster.connect(3);
    const reader = cluster.connect(3);
    cluster.kill(1);
    cluster.slowDisks.add(3);
    writer.request(OpCode.create, zk.createBody("/before"));
    sync(reader).request(OpCode.exists, ExistsRequest.encode({ path: "/before", watch: false }));
    writer.request(OpCode.create, zk.createBody("/after"));
    cluster.persist(3);
    expect([reader.reply().err, reader.reply().err]).toEqual([0, 0]);
  });

  test("is not confirmed by replies that were sent before it arrived", () => {
    const cluster = servingCluster(3, 0, PATIENT);
    const first = cluster.connect(3);
    const second = cluster.connect(3);
    const regularPings = new Set<number>();
    cluster.arrived = ({ type, zxid }, from) => {
      if (type === PacketType.PING && from === 3) regularPings.add(zxid);
    };
    for (const follower of [1, 2]) cluster.hold(follower, 3);
    cluster.advance(TICK_MS);
    cluster.arrived = () => {};
    sync(first);
    sync(second);
    const answeredAtReply: [isRegular: boolean, first: number, second: number][] = [];
    cluster.arrived = ({ type, zxid }, from) => {
      // A report of sessions that precedes every ping has the zxid 0.
      if (type === PacketType.PING && from !== 3 && zxid !== 0)
        answeredAtReply.push([regularPings.has(zxid), first.frames.length, second.frames.length]);
    };
    cluster.release();
    // Replies to regular pings confirm nothing. The first round confirms only the first sync.
    expect(answeredAtReply[0]).toEqual([true, 0, 0]);
    expect(answeredAtReply.find(([isRegular]) => !isRegular)).toEqual([false, 1, 0]);
    expect(second.reply().err).toBe(0);
  });

  test("shares a round with concurrent syncs, and writes no txn", () => {
    const cluster = servingCluster(3);
    const clients = Array.from({ length: 50 }, () => cluster.connect(3));
    const { lastZxid } = cluster.peer(3);
    cluster.hold(3, 1, 2);
    for (const client of clients) sync(client);
    const received = packetsTo(cluster, 1);
    cluster.release();
    expect(clients.map((client) => client.reply().err)).toEqual(clients.map(() => 0));
    expect(received).toEqual([PacketType.PING, PacketType.PING]);
    expect(cluster.peer(3).lastZxid).toBe(lastZxid);
  });

  test("gets its reply between the commits of the writes before and after it", () => {
    const cluster = servingCluster(3);
    const other = cluster.connect(3);
    const client = cluster.connect(1);
    cluster.hold(3, 1, 2);
    // With a round already open, the acknowledgements of the writes arrive before the next round ends.
    sync(other);
    sync(client);
    client.request(OpCode.create, zk.createBody("/a"));
    sync(client);
    client.request(OpCode.create, zk.createBody("/b"));
    const received = packetsTo(cluster, 1);
    cluster.release();
    const { SYNC, COMMIT } = PacketType;
    expect(received.filter((type) => type === SYNC || type === COMMIT)).toEqual([SYNC, COMMIT, SYNC, COMMIT]);
    expect(client.frames).toHaveLength(4);
  });

  test("needs a quorum of the new configuration too while a reconfig is pending", () => {
    const cluster = servingCluster(3, 0, { server: RECONFIG_OPEN });
    const operator = cluster.connect(3);
    const client = cluster.connect(3);
    cluster.hold(3, 2);
    reconfig(operator, { leavingServers: "1" });
    expect(sync(client).frames).toEqual([]);
    cluster.release();
    expect(client.reply().err).toBe(0);
  });

  test("is confirmed by a follower that joins during the round", () => {
    const cluster = servingCluster(3);
    const client = cluster.connect(3);
    cluster.kill(1);
    cluster.hold(3, 2);
    expect(sync(client).frames).toEqual([]);
    cluster.start(1);
    untilServing(cluster, 1);
    expect(client.reply().err).toBe(0);
  });

  test("of a leader that works alone needs a grant of the oracle that was read after it arrived", () => {
    const cluster = servingCluster(2, 0, {
      ensemble: { rules: { ...ENSEMBLE_OPTIONS.rules, hasOracle: true } },
    });
    cluster.oracle = (sid) => sid === 2;
    cluster.kill(1);
    cluster.advance(3 * TICK_MS);
    write(cluster, 2, "/alone");
    const client = cluster.connect(2);
    expect(sync(client).reply().err).toBe(0);
    cluster.oracle = () => false;
    expect(sync(client).frames).toEqual([]);
  });
});

test.each([
  [false, 1],
  [true, 0],
])("only pinged followers confirm a round, unless the leader has stopped (%s)", (isStopped, count) => {
  const { context, join, learners } = leaderParts({});
  const token = makeZxid(0, 7);
  const rounds = new SyncRounds(
    context,
    override(new Leadership(context), {
      lastProposed: 0,
      proposals: override(newProposals(context), { committed: 0 }),
      nextPingToken: () => token,
    }),
    learners,
  );
  const [last, ...others] = [join(2), join(3), join(4, { isObserver: true })];
  const confirmed = vi.fn();
  rounds.request(confirmed);
  for (const each of others) rounds.pingReplyReceived(each, token);
  expect(rounds.advance()).toBe(false);
  if (isStopped) rounds.stop();
  rounds.pingReplyReceived(last, token);
  rounds.advance();
  expect(confirmed).toHaveBeenCalledTimes(count);
});
