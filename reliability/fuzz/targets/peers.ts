// The decoders of the messages between ensemble members.
import { doesNotThrow } from "node:assert";
import { decodeNotification } from "../../../src/core/election/notification.ts";
import { MembershipError } from "../../../src/core/quorum/membership.ts";
import { formatMembership, parseMembershipText } from "../../../src/core/quorum/membership-text.ts";
import { PacketType } from "../../../src/core/zab/packets.ts";
import {
  ElectionWireError,
  ElectionWireReader,
  encodeElectionFrame,
  encodeInitialMessage,
} from "../../../src/protocol/election-wire.ts";
import { JuteError } from "../../../src/protocol/jute-reader.ts";
import { QuorumStream } from "../../../src/protocol/quorum-stream.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { decodeTxn } from "../../../src/protocol/txn.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import {
  encodeStandalone,
  repairMessageIn,
  withRepairMessage,
} from "../../../src/server/ensemble/repair/repair-wire.ts";
import { LOG_HEADER_BYTES } from "../../../src/storage/log/log-format.ts";
import { framedRecordsIn } from "../../../src/storage/repair/framed-records.ts";
import { inTwoChunks, type Target, texts } from "../target.ts";
import { logOf, MEMBERSHIP, recordedTxns, votesWith } from "./recorded.ts";

/** The greeting and the notifications on an election link. */
export function electionLink(): Target {
  const addresses = [
    { host: "zk1.example", port: 3888 },
    { host: "::1", port: 3889 },
  ];
  const greetings = [
    encodeInitialMessage(2, addresses.slice(0, 1), 1),
    encodeInitialMessage(3, addresses, 2),
  ];
  return {
    seeds: votesWith("version=0").map((vote, at) =>
      Buffer.concat([greetings[at % 2]!, encodeElectionFrame(vote)]),
    ),
    rejections: [ElectionWireError, JuteError],
    read(input) {
      const reader = new ElectionWireReader(true);
      let hasHandshake = false;
      for (const chunk of inTwoChunks(input)) {
        reader.push(chunk);
        hasHandshake ||= reader.initial() !== undefined;
        if (hasHandshake)
          for (let vote = reader.next(); vote !== undefined; vote = reader.next()) readVote(vote);
      }
    },
  };
}

function readVote(payload: Uint8Array): void {
  try {
    decodeNotification(payload);
  } catch (error) {
    if (!(error instanceof RangeError && error.message.startsWith("a notification"))) throw error;
  }
}

/** The packets between a leader and a learner. */
export function quorumLink(): Target {
  const zxid = makeZxid(1, 1);
  const commit = QuorumPacket.encode({ type: PacketType.COMMIT, zxid, data: null, authinfo: null });
  const authinfo = [{ scheme: "ip", id: "::1" }];
  return {
    seeds: [null, Buffer.from("data")].map((data) =>
      Buffer.concat([
        commit,
        QuorumPacket.encode({ type: PacketType.REQUEST, zxid, data, authinfo }),
        commit,
      ]),
    ),
    rejections: [JuteError],
    read(input) {
      const stream = new QuorumStream();
      for (const chunk of inTwoChunks(input)) {
        stream.push(chunk);
        while (stream.next() !== undefined);
      }
    },
  };
}

/** The request of a damaged member, and the records that it gets. */
export function repairMessages(): Target {
  const request = { kind: "damaged", after: makeZxid(3, 7), skip: 5, bytes: Buffer.alloc(0) } as const;
  const records = logOf(recordedTxns().slice(0, 2)).subarray(LOG_HEADER_BYTES);
  return {
    seeds: [
      withRepairMessage(votesWith("version=0")[0]!, request),
      encodeStandalone(2, { ...request, kind: "records", bytes: records }),
    ],
    read: (input) => framedRecordsIn(Buffer.from(repairMessageIn(input)?.bytes ?? [])),
  };
}

/** A txn, as proposals, logs and backups carry it. */
export function txns(): Target {
  return { seeds: recordedTxns(), rejections: [JuteError], read: (input) => decodeTxn(input) };
}

/** A dynamic configuration. An accepted one is stored and forwarded, so it must be readable again. */
export function membership(): Target {
  const rules = { allowsSeveralAddresses: true, hasOracle: false };
  const rewrite = (text: string): string => formatMembership(parseMembershipText(text, rules));
  return {
    seeds: texts(MEMBERSHIP, "server.1=a:1:2|b:3:4;5"),
    rejections: [MembershipError],
    read(input) {
      const written = rewrite(input.toString());
      doesNotThrow(() => rewrite(written));
    },
  };
}
