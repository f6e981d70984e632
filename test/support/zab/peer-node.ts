import type { QuorumView } from "../../../src/core/quorum/quorum-view.ts";
import type { LogEntry } from "../../../src/core/ready.ts";
import type { Database } from "../../../src/core/tree/database.ts";
import type { Peer } from "../../../src/core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../../src/core/zab/peer-io.ts";
import { JuteReader } from "../../../src/protocol/jute-reader.ts";
import { QuorumPacket } from "../../../src/protocol/records/quorum.ts";
import { counterOf, epochOf, type Zxid } from "../../../src/protocol/zxid.ts";
import type { IoSchedule } from "./io-schedule.ts";

/** What a server has on disk. */
export interface PeerStore {
  log: LogEntry[];
  /** Oldest first. */
  snapshots: { readonly zxid: Zxid; readonly bytes: Uint8Array }[];
  /** The log no longer begins with the empty tree. */
  isPurged: boolean;
  /** The stored configurations. Undefined: the cluster's initial one. */
  view: QuorumView | undefined;
  accepted: number;
  current: number;
  /** False: the disk is empty, and was not marked as initialized (`db.autocreate=false`). */
  mayVote: boolean;
  /** The server has lost its data, and has not installed a snapshot since. */
  isDamaged?: boolean;
}

export function emptyStore(): PeerStore {
  return { log: [], snapshots: [], isPurged: false, view: undefined, accepted: 0, current: 0, mayVote: true };
}

/** The last txn on the disk, or 0. */
export function lastZxidOf({ log, snapshots }: PeerStore): Zxid {
  return Math.max(log.at(-1)?.zxid ?? 0, snapshots.at(-1)?.zxid ?? 0) as Zxid;
}

export interface PeerNode {
  readonly sid: number;
  readonly store: PeerStore;
  /** Undefined if its process is not running. */
  peer: Peer | undefined;
  isQuorumOpen: boolean;
  isMasterOpen: boolean;
}

export function newNode(sid: number): PeerNode {
  return { sid, store: emptyStore(), peer: undefined, isQuorumOpen: false, isMasterOpen: false };
}

/** One step of the ordered work that a server's disk and links perform. */
export type ServerStep =
  | { readonly kind: "log"; readonly zxid: Zxid }
  | { readonly kind: "accepted" | "current"; readonly epoch: number }
  | { readonly kind: "job"; readonly job: PeerReady["jobs"][number]["kind"] }
  /** A packet that had to wait for the disk is sent. */
  | { readonly kind: "sendAfterPersist"; readonly packet: QuorumPacket };

/** The view of a cluster that its links and disks need. */
export interface PeerWorld {
  readonly nodes: ReadonlyMap<number, PeerNode>;
  /** An empty tree as this server has it. */
  createDatabase(sid: number): Database;
  readonly schedule: IoSchedule;
  /** Queues an input for the server's current process. */
  inputLater(node: PeerNode, input: PeerInput): void;
  /** Delivers an input to the server, if it is running, and performs its requests. */
  input(node: PeerNode, input: PeerInput): void;
}

/**
 * Whether `to` may directly follow `from` in a log, with no txn missing. Deliberately independent of the servers' own
 * rule.
 */
export function follows(from: Zxid, to: Zxid): boolean {
  return to === from + 1 || (epochOf(to) > epochOf(from) && counterOf(to) === 1);
}

export function packetOf(bytes: Uint8Array): QuorumPacket {
  return QuorumPacket.read(new JuteReader(Uint8Array.from(bytes)));
}
