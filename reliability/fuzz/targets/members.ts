// The core of an ensemble member, with the fuzzer acting as its peer.
import { formatMembership } from "../../../src/core/quorum/membership-text.ts";
import { PacketType } from "../../../src/core/zab/packets.ts";
import { JuteError } from "../../../src/protocol/jute-reader.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { int as intCodec, long } from "../../../src/protocol/record.ts";
import { CreateRequest } from "../../../src/protocol/records/proto.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import { encode, OPEN_ACL } from "../../../test/support/core/core-harness.ts";
import { membershipOf } from "../../../test/support/zab/ensemble-defaults.ts";
import { followFakeLeader } from "../../../test/support/zab/fake-leader.ts";
import type { FakePeer } from "../../../test/support/zab/fake-peer.ts";
import {
  createTxn,
  int,
  learnerInfo,
  OURS,
  reconfigTxn,
  voteFor,
} from "../../../test/support/zab/foreign-messages.ts";
import { PeerCluster } from "../../../test/support/zab/peer-cluster.ts";
import { joinRecords, splitRecords, type Target } from "../target.ts";
import { votesWith } from "./recorded.ts";

const CONFIG = formatMembership(membershipOf(2));
const EPOCH = makeZxid(1, 0);

function packet(type: keyof typeof PacketType, zxid: number, data: Uint8Array | null = null): Uint8Array {
  return QuorumPacket.encode({ type: PacketType[type], zxid: zxid as Zxid, data, authinfo: null });
}

/** The packets up to the first malformed one, which would close the link. */
function packetsIn(input: Buffer): QuorumPacket[] {
  const packets: QuorumPacket[] = [];
  try {
    for (const record of splitRecords(input)) packets.push(QuorumPacket.decode(record));
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
  }
  return packets;
}

function sendBytes(peer: FakePeer, input: Buffer): void {
  for (const { type, zxid, data } of packetsIn(input)) if (!peer.isClosed) peer.send(type, zxid, data);
}

/** What a follower reads from its leader. */
export function leaderPackets(): Target {
  const start = [packet("LEADERINFO", EPOCH, int(OURS)), packet("DIFF", 0)];
  const synced = [packet("NEWLEADER", EPOCH, Buffer.from(CONFIG)), packet("UPTODATE", -1)];
  const write = (zxid: number) => [packet("PROPOSAL", zxid, createTxn(zxid, "/a")), packet("COMMIT", zxid)];
  const reconfig = [
    packet("PROPOSAL", EPOCH + 1, reconfigTxn(makeZxid(1, 1), CONFIG.replace(/\w+$/, "100000001"))),
    packet("COMMITANDACTIVATE", EPOCH + 1, encode(long, 2)),
  ];
  return {
    seeds: [
      joinRecords([...start, ...synced, ...write(EPOCH + 1), packet("PING", EPOCH + 1)]),
      joinRecords([...start, ...write(1), ...synced, ...reconfig]),
    ],
    read: (input) => sendBytes(followFakeLeader({ server: { allowsReconfig: true } }).leaders[0]!, input),
  };
}

/** What a leader reads from a follower. */
export function learnerPackets(): Target {
  const request = (type: number, body: Uint8Array) =>
    packet("REQUEST", -1, Buffer.concat([encode(long, 7, intCodec, 1, intCodec, type), body]));
  const packets = [
    packet("FOLLOWERINFO", 0, learnerInfo(1)),
    packet("ACKEPOCH", 0, int(0)),
    packet("ACK", EPOCH),
    request(OpCode.createSession, int(9000)),
    packet("ACK", EPOCH + 1),
    request(OpCode.create, CreateRequest.encode({ path: "/a", data: null, acl: OPEN_ACL, flags: 1 })),
    packet("PING", EPOCH, encode(long, 7, intCodec, 9000)),
    packet("REVALIDATE", -1, encode(long, 7, intCodec, 9000)),
    packet("ACK", EPOCH + 2),
  ];
  return {
    seeds: [joinRecords(packets)],
    read(input) {
      const cluster = new PeerCluster(membershipOf(2));
      cluster.start(2);
      voteFor(cluster, 2, 2, 1);
      cluster.until(() => cluster.peer(2).state === "leading");
      sendBytes(cluster.connectFakePeer(2), input);
    },
  };
}

/** What a member reads during leader election. */
export function votes(): Target {
  return {
    seeds: votesWith(CONFIG).map((vote) => joinRecords([vote, vote])),
    read(input) {
      const cluster = new PeerCluster(membershipOf(2), { server: { allowsReconfig: true } });
      cluster.start(1);
      for (const payload of splitRecords(input)) cluster.step(1, { kind: "notification", from: 2, payload });
      cluster.advance(300);
    },
  };
}
