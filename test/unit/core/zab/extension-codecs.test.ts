// Edge values survive the codecs of Menagerie's own quorum messages. In particular, 0 does not mean "none".
import { describe, expect, test } from "vitest";
import { encodeStatus, statusIn } from "../../../../src/core/zab/failure-detection/status-message.ts";
import { decodeLease, encodeLease } from "../../../../src/core/zab/leases/lease-packets.ts";
import {
  announcesPromises,
  decodeLearnerInfo,
  encodeLearnerInfo,
  PacketType,
} from "../../../../src/core/zab/packets.ts";
import { encodeProbe, isProbe, tokenOfProbe } from "../../../../src/core/zab/session-probe.ts";
import {
  decodeSuccessionReply,
  decodeSuccessor,
  decodeTransferReply,
  decodeTransferRequest,
  encodeSuccessionReply,
  encodeSuccessor,
  encodeTransferReply,
  encodeTransferRequest,
} from "../../../../src/core/zab/transfer/transfer-packets.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { QuorumPacket } from "../../../../src/protocol/records/quorum.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";

const dataOf = (packet: Uint8Array): Uint8Array => QuorumPacket.read(new JuteReader(packet)).data!;
const TOKENS = [0, 1, -1, 2 ** 31 - 1, -(2 ** 31)];
const TIMING = { tickMs: 2000, syncLimitMs: 10_000 };
const FLAGS = [
  [false, false],
  [false, true],
  [true, false],
  [true, true],
] as const;
const KINDS = [
  "silent",
  "lagging",
  "leaderless",
  "confirmed",
  "noted",
  "establishing",
  "extend",
  "promised",
] as const;

describe.each([0, 1, 256, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER])("with server id %d", (sid) => {
  test("a transfer request and a handover keep their successor", () => {
    expect(decodeTransferRequest(dataOf(encodeTransferRequest(sid)))).toBe(sid);
    expect(decodeSuccessor(dataOf(encodeSuccessor(ZXID_ZERO, sid)))).toBe(sid);
  });

  test("a lease keeps its members and times", () => {
    for (const message of [
      { round: 0, leaderMs: 2 ** 40, followerMs: 0, holders: [sid, 7], released: [], timing: TIMING },
      {
        round: 2 ** 32,
        leaderMs: 0,
        followerMs: 2 ** 40,
        holders: [],
        released: [7, sid],
        timing: undefined,
      },
    ])
      expect(decodeLease(dataOf(encodeLease(message)))).toEqual(message);
  });

  test("a status keeps its leader, epoch and token", () => {
    for (const kind of KINDS)
      for (const token of TOKENS) {
        const timing = kind === "extend" ? TIMING : undefined;
        const message = { kind, leaderSid: sid, epoch: ~token >>> 0, token, timing };
        expect(statusIn(encodeStatus(sid, message))).toEqual(message);
      }
  });

  test("a probe keeps its token", () => {
    for (const token of [undefined, ...TOKENS]) {
      const data = dataOf(encodeProbe(sid, token));
      expect([isProbe(data), tokenOfProbe(data)]).toEqual([true, token]);
    }
  });

  test("FOLLOWERINFO keeps the id and both flags", () => {
    for (const [holdsClients, makesPromises] of FLAGS) {
      const info = { serverid: sid, configVersion: 0 };
      const data = dataOf(encodeLearnerInfo(PacketType.FOLLOWERINFO, 0, info, holdsClients, makesPromises));
      expect(decodeLearnerInfo(data)).toMatchObject({ sid, holdsClients });
      expect(announcesPromises(data)).toBe(makesPromises);
    }
  });
});

test("a transfer request may name no successor", () => {
  expect(decodeTransferRequest(dataOf(encodeTransferRequest(undefined)))).toBeUndefined();
});

test("the replies of a transfer keep every outcome", () => {
  for (const [isAvailable, wouldStay] of FLAGS) {
    const reply = { isAvailable, wouldStay };
    expect(decodeSuccessionReply(dataOf(encodeSuccessionReply(reply)))).toEqual(reply);
  }
  for (const outcome of ["rejected", "failed", "elected"] as const)
    for (const reason of ["", "é".repeat(200)])
      expect(decodeTransferReply(dataOf(encodeTransferReply({ outcome, reason })))).toEqual({
        outcome,
        reason,
      });
});
