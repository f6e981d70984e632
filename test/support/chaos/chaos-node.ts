import type { Rng } from "../../../src/base/ports.ts";
import type { Membership } from "../../../src/core/quorum/membership.ts";
import type { LogEntry } from "../../../src/core/ready.ts";
import type { Database } from "../../../src/core/tree/database.ts";
import type { Peer } from "../../../src/core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../../src/core/zab/peer-io.ts";
import { ZXID_ZERO, type Zxid } from "../../../src/protocol/zxid.ts";

/** A member's disk, which survives a crash. */
export interface ChaosStore {
  log: LogEntry[];
  /** Oldest first. Null is the empty tree. */
  snapshots: { readonly zxid: Zxid; readonly bytes: Uint8Array | null }[];
  accepted: number;
  current: number;
  membership: Membership;
  lastSeen: Membership | null;
}

export type Work = Pick<PeerReady, "sendAfterPersist" | "epochs" | "memberships" | "jobs">;

/** A running process: its state machine and its pending requests. */
export interface Process {
  readonly peer: Peer;
  /** To be written, in order. */
  readonly toLog: LogEntry[];
  /** Work that waits for the log to reach a zxid. A job resets the zxids. */
  readonly queue: { readonly barrier: number; readonly work: Work }[];
  appended: number;
  isQuorumOpen: boolean;
  isMasterOpen: boolean;
}

export interface ChaosNode {
  readonly sid: number;
  readonly store: ChaosStore;
  process: Process | undefined;
  /** Its disk makes no progress. */
  isDiskFrozen: boolean;
}

export function newNode(sid: number, membership: Membership): ChaosNode {
  const snapshots = [{ zxid: ZXID_ZERO, bytes: null }];
  const store = { log: [], snapshots, accepted: 0, current: 0, membership, lastSeen: null };
  return { sid, store, process: undefined, isDiskFrozen: false };
}

/** One possible next step. */
export type Thing = () => void;

/** The view of the cluster that the disks and links need. */
export interface ChaosWorld {
  readonly nodes: ReadonlyMap<number, ChaosNode>;
  readonly rng: Rng;
  createDatabase(): Database;
  /** Delivers an input to the server, if it is running. */
  step(node: ChaosNode, input: PeerInput): void;
  /** Queues an input for the process, first in, first out. */
  soon(process: Process, input: PeerInput): void;
}
