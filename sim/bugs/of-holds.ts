import { HeldClients } from "../../src/core/pipeline/hold/held-clients.ts";
import type { ConnectionOutput, LogEntry } from "../../src/core/ready.ts";
import { ClientHold } from "../../src/core/zab/client-hold.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import { Xid } from "../../src/protocol/opcode.ts";
import { decodeTxn } from "../../src/protocol/txn.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import type { KnownBug } from "./known-bug.ts";

/** Txns that are applied during the hold are not matched with the waiting writes, which are then submitted again. */
function ignoresHistory(): () => void {
  const { apply } = HeldClients.prototype;
  HeldClients.prototype.apply = function (this: HeldClients, txn, { zxid, bytes }) {
    const { database, watches } = this;
    const previous = database.lastProcessedZxid;
    database.applyTxn(txn, watches);
    database.committed.appendOwned(zxid, bytes, previous);
  };
  return () => void Object.assign(HeldClients.prototype, { apply });
}

/** The first txn that a leader truncates is applied through the held clients, as if it were kept. */
function keepsTruncated(): () => void {
  const { defer, keepUpTo } = ClientHold.prototype;
  const tails = new WeakMap<ClientHold, readonly LogEntry[]>();
  ClientHold.prototype.defer = function (this: ClientHold, tail) {
    if (tail.length > 0) tails.set(this, tail);
    return defer.call(this, tail);
  };
  ClientHold.prototype.keepUpTo = function (this: ClientHold, zxid) {
    const tail = this.lastUndecided === undefined ? [] : (tails.get(this) ?? []);
    keepUpTo.call(this, zxid);
    const cut = tail.find((entry) => entry.zxid > zxid);
    if (cut !== undefined) this.apply(decodeTxn(cut.bytes), { zxid, bytes: cut.bytes });
  };
  return () => void Object.assign(ClientHold.prototype, { defer, keepUpTo });
}

/** A member without a leader replies to pings. */
function answersPings(): PeerMutation {
  let replies: ConnectionOutput[] = [];
  return {
    step(input, peer) {
      if (input.kind !== "frame" || !peer.isHolding) return [input];
      if (new DataView(input.bytes.buffer, input.bytes.byteOffset).getInt32(0) !== Xid.ping) return [input];
      const writer = new JuteWriter(20);
      writer.writeInt(16);
      writer.writeInt(Xid.ping);
      writer.writeZxid(peer.lastZxid);
      writer.writeInt(0);
      const reply = { connection: input.connection, bytes: writer.bytes(), isClosing: false, writer: null };
      replies.push(reply);
      return [];
    },
    ready(ready) {
      const output = [...replies, ...ready.output];
      replies = [];
      return { ...ready, output };
    },
  };
}

/** The hold has no time limit, so clients stay connected as long as their pings get replies. */
function holdsForever(): () => void {
  const { step } = ClientHold.prototype;
  const nextDeadline = Object.getOwnPropertyDescriptor(ClientHold.prototype, "nextDeadline")!;
  ClientHold.prototype.step = function (this: ClientHold, input) {
    if (input.kind !== "tick") step.call(this, input);
  };
  Object.defineProperty(ClientHold.prototype, "nextDeadline", { get: () => Number.POSITIVE_INFINITY });
  return () => {
    ClientHold.prototype.step = step;
    Object.defineProperty(ClientHold.prototype, "nextDeadline", nextDeadline);
  };
}

/** Bugs in keeping clients connected through an election. */
export const BUGS_OF_HOLDS: readonly KnownBug[] = [
  {
    name: "held-write-submitted-twice",
    source: "decision 45",
    detectedBy: ["exactly-once"],
    seed: 5,
    patch: ignoresHistory,
  },
  {
    name: "answer-from-truncated-proposal",
    source: "decision 45",
    detectedBy: ["exactly-once", "committed-order"],
    seed: 9,
    patch: keepsTruncated,
  },
  {
    name: "ping-answered-during-hold",
    source: "decision 45",
    detectedBy: ["service", "session-safety"],
    seed: 1,
    mutate: answersPings,
    patch: holdsForever,
  },
  {
    name: "expired-session-answered",
    source: "decision 45",
    detectedBy: ["session-safety"],
    hiddenFrom: "service",
    seed: 4,
    mutate: answersPings,
    patch: holdsForever,
  },
];
