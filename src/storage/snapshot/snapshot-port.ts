import type { Buffer } from "node:buffer";
import type { JuteWriter } from "../../protocol/jute-writer.ts";
import type { ACL, StatPersisted } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { ZxidDigest } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";

export type { ZxidDigest };

/**
 * Supplies the contents of a snapshot. Snapshots are fuzzy by design: the tree may change between calls, so the result
 * contains every txn up to {@link zxid} and possibly some effects of later ones (storage-formats 3.4).
 */
export interface SnapshotSource {
  /** The last processed zxid when the source was created. It becomes part of the file name. */
  readonly zxid: Zxid;
  /**
   * Appends the next part of the stream `sessions | acl map | nodes | "/"` to `out`. It always makes progress, and
   * stops soon after `bytesMax` bytes. Returns true once the end-of-nodes marker has been written.
   */
  writeNext(out: JuteWriter, bytesMax: number): boolean;
  /** Returns the current digest, or undefined if digests are off. Called after `writeNext` returns true. */
  digest(): ZxidDigest | undefined;
  /** Returns the current last processed zxid. Called after `writeNext` returns true. */
  lastProcessedZxid(): Zxid;
}

/** Receives a snapshot's contents in file order. A method can reject the snapshot by throwing a JuteError. */
export interface SnapshotSink {
  session(id: SessionId, timeoutMs: number): void;
  acl(aclId: number, acl: readonly ACL[]): void;
  /** `data` is a view: copy it to keep it. The root has path "". */
  node(path: string, data: Uint8Array | null, aclId: number, stat: StatPersisted): void;
  /**
   * Lets a sink decode znodes itself, which is faster. After each `node`, it gets the offset of the next znode.
   * The sink takes as many complete znodes as it wants, and returns the offset after them. `node` does not get those.
   */
  encodedNodes?(bytes: Buffer, start: number): number;
  digest(digest: ZxidDigest): void;
}

/** A database being recovered: a fresh one for every attempt (storage-formats 3.3). */
export interface RecoveryTarget extends SnapshotSink {
  /** Called after the whole snapshot has been read, with the zxid from its file name. */
  snapshotLoaded(zxid: Zxid): void;
  /** Applies the next log record after the snapshot. `bytes` is a temporary view of its payload. */
  replay(bytes: Uint8Array): void;
  /** Compares the tree with the digest of the last replayed record. A target without digests omits this method. */
  validateLastTxn?(): DigestVerdict;
}

/**
 * The result of comparing the tree with a record's digest.
 * - `agrees`: the digests match, so no earlier txn is missing
 * - `differs`: the digests do not match
 * - `unknown`: the record has no digest, digests are off, or they cannot be compared yet
 */
export type DigestVerdict = "agrees" | "differs" | "unknown";
