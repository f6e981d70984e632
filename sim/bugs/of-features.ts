import { NO_CHANGE_SINK } from "../../src/core/tree/tree-types.ts";
import { Oracle } from "../../src/core/zab/oracle.ts";
import { PacketType } from "../../src/core/zab/packets.ts";
import type { DurablePacket } from "../../src/core/zab/peer-io.ts";
import { decodeTxn } from "../../src/protocol/txn.ts";
import { EpochFiles } from "../../src/storage/directory/epoch-files.ts";
import { LogTailGatherer } from "../../src/storage/log/log-tail.ts";
import { DamagedFiles } from "../../src/storage/repair/damaged-files.ts";
import { SetAside } from "../../src/storage/set-aside/set-aside.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import type { KnownBug } from "./known-bug.ts";
import { typeOf, withInt, withLong, zxidOf } from "./packet-bytes.ts";

/** The offset of the zxid in a notification, and of the epoch in ACKEPOCH. */
const VOTE_ZXID_AT = 12;
const ACKED_EPOCH_AT = 16;

/** Returns a patch that replaces one method for a run. */
function replacing<T, K extends keyof T>(prototype: T, name: K, make: (original: T[K]) => T[K]) {
  return () => {
    const original = prototype[name];
    prototype[name] = make(original);
    return () => {
      prototype[name] = original;
    };
  };
}

const votesWithNothing = (): PeerMutation => ({
  ready: (ready) => ({
    ...ready,
    notify: ready.notify.map(({ to, payload }) => {
      const abstains = Buffer.from(payload).readBigInt64BE(VOTE_ZXID_AT) === -1n;
      return { to, payload: abstains ? withLong(payload, VOTE_ZXID_AT, 0) : payload };
    }),
  }),
});

const countsWithNothing = (): PeerMutation => ({
  ready: (ready, { currentEpoch }) => ({
    ...ready,
    sendAfterPersist: ready.sendAfterPersist.map(({ link, bytes }) => {
      const isEmpty = typeOf(bytes) === PacketType.ACKEPOCH && zxidOf(bytes) === 0 && currentEpoch > 0;
      return {
        link,
        bytes: isEmpty ? (withInt(bytes, ACKED_EPOCH_AT, currentEpoch) as DurablePacket) : bytes,
      };
    }),
  }),
});

const OF_REPAIR = { source: "S27", mode: "damage", detectedBy: ["repair"] } as const;

/** Bugs in the repair of damaged data, SASL, restores and the oracle. */
export const BUGS_OF_FEATURES: readonly KnownBug[] = [
  {
    ...OF_REPAIR,
    name: "damaged-log-is-cut",
    source: "F58, S27",
    seed: 3,
    patch: replacing(
      LogTailGatherer.prototype,
      "classify",
      (classify) =>
        function (this: LogTailGatherer) {
          const end = classify.call(this);
          return end.kind === "corrupt" ? { ...end, kind: "torn" } : end;
        },
    ),
  },
  { ...OF_REPAIR, name: "damaged-server-votes", seed: 3, mutate: votesWithNothing },
  { ...OF_REPAIR, name: "damaged-server-counts", seed: 151, mutate: countsWithNothing },
  {
    ...OF_REPAIR,
    name: "repair-drops-the-tail",
    seed: 2,
    patch: replacing(
      DamagedFiles.prototype,
      "repair",
      (repair) =>
        function (this: DamagedFiles, hole, bytes) {
          return repair.call(this, hole, Buffer.concat([bytes], hole.remains.length));
        },
    ),
  },
  {
    ...OF_REPAIR,
    name: "damaged-files-deleted",
    seed: 9,
    patch: replacing(
      SetAside.prototype,
      "move",
      (move) =>
        async function (this: SetAside, files) {
          await move.call(this, files);
          await this.remove(files);
        },
    ),
  },
  {
    ...OF_REPAIR,
    name: "damage-not-fenced",
    detectedBy: ["repair", "votes"],
    seed: 1,
    patch: replacing(EpochFiles.prototype, "fence", () => async () => {}),
  },
  {
    name: "peers-need-no-login",
    source: "quorum-protocol 1.8",
    mode: "sasl",
    detectedBy: ["logins"],
    seed: 1,
    ignoredSettings: /^quorum\.auth\./,
  },
  {
    name: "oracle-allows-both",
    source: "quorum-protocol 2.9",
    mode: "oracle",
    detectedBy: ["commit-quorum", "service", "committed-order"],
    seed: 1,
    patch: replacing(
      Oracle.prototype,
      "checked",
      (checked) =>
        function (this: Oracle) {
          checked.call(this, true);
        },
    ),
  },
  {
    name: "restore-keeps-old-data",
    source: "S20",
    mode: "restore",
    detectedBy: ["digest", "same-trees"],
    seed: 3,
    mutate: () => ({
      step: (input, { database }) => {
        if (input.kind === "restoreOffered") {
          const newer = [...database.committed].findLast(
            ({ zxid }) => zxid > input.database.lastProcessedZxid,
          );
          if (newer !== undefined) input.database.applyTxn(decodeTxn(newer.bytes), NO_CHANGE_SINK);
        }
        return [input];
      },
    }),
  },
];
