import type { Int64 } from "../../protocol/int64.ts";
import type { ACL } from "../../protocol/records/data.ts";
import type { TxnDigest, TxnHeader } from "../../protocol/records/txn.ts";
import { RULES_PATH } from "../../protocol/rules.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import type { TxnBody } from "../../protocol/txn.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import type { TreeMemory } from "../memory/memory-budget.ts";
import { AclCache } from "./acl-cache.ts";
import { TxnApplier } from "./apply-txn.ts";
import { Compaction } from "./compaction.ts";
import { DIGEST_VERSION } from "./digest.ts";
import { DigestTracker } from "./digest-tracker.ts";
import { ExactSnapshotSource } from "./exact-snapshot-source.ts";
import { listedStat } from "./listed-stat.ts";
import { INDEX_ENTRY_BYTES, SET_ENTRIES_MAX } from "./memory-costs.ts";
import type { SiblingRun } from "./node-rows.ts";
import { OwnerRules } from "./owner.ts";
import { OwnerIndex, type Rows } from "./owner-index.ts";
import { CONFIG_PATH } from "./path.ts";
import { QuotaRegistry } from "./quota.ts";
import { type SnapshotDeps, TreeSnapshotSource } from "./snapshot-source.ts";
import type { SubtreeCounter } from "./subtree-counter.ts";
import { plantSystemZnodes } from "./system-znodes.ts";
import { TreeChanges } from "./tree-changes.ts";
import { TreeLoader } from "./tree-loader.ts";
import {
  type ChangeSink,
  type DataTreeOptions,
  NO_CHANGE_SINK,
  type NodeRef,
  type TxnResult,
  type ZxidDigest,
} from "./tree-types.ts";
import { ZnodeReader } from "./znode-reader.ts";
import { ZnodeStore } from "./znode-store.ts";

/**
 * The replicated tree of znodes. The same txns must produce the same tree on every server, so nothing here depends on
 * the clock or on anything else outside the txn. The read methods are inherited from {@link ZnodeReader}.
 *
 * A new tree holds "/", "/zookeeper", "/zookeeper/quota" and "/zookeeper/config" (client-protocol 4.8).
 */
export class DataTree extends ZnodeReader {
  /** All txns up to this zxid are fully applied. */
  lastProcessedZxid: Zxid = ZXID_ZERO;
  readonly quota: QuotaRegistry;
  readonly digests: DigestTracker;
  /** Fills the tree from a snapshot. */
  readonly loader: TreeLoader;
  readonly compaction: Compaction;
  readonly #owners: OwnerIndex;
  readonly #changes: TreeChanges;
  readonly #applier: TxnApplier;

  constructor(options: DataTreeOptions) {
    const ownerRules = new OwnerRules(options);
    super(new ZnodeStore(options.hashSeed), new AclCache(), ownerRules);
    const { store, acls } = this;
    this.compaction = new Compaction(store);
    this.#owners = new OwnerIndex(ownerRules);
    this.digests = new DigestTracker(options, store);
    this.quota = new QuotaRegistry(store, options);
    const parts = { store, acls, owners: this.#owners, digests: this.digests, quota: this.quota };
    this.#changes = new TreeChanges(parts);
    this.#applier = new TxnApplier({
      changes: this.#changes,
      options,
      stat: (row, path) =>
        path === CONFIG_PATH && this.lookup(RULES_PATH) >= 0 ? listedStat(this.stat(row)) : this.stat(row),
      ephemeralsOf: (session) => this.ephemeralsOf(session),
    });
    this.loader = new TreeLoader(parts, this.#changes, ownerRules, options);
    plantSystemZnodes(this.loader);
  }

  /** The total length of all paths (in characters) and data (in bytes), for the `approximate_data_size` metric. */
  get approximateDataBytes(): number {
    return this.#changes.pathChars + this.store.dataBytes;
  }

  /** Measures the memory of the tree, in constant time. */
  memory(): TreeMemory {
    const { arena, index, rows } = this.store;
    const owners = this.#owners;
    const heapBytes = arena.heapBytes + this.acls.bytes + owners.bytes;
    // The size of the index depends on the hash seed, and its segments split at nearly the same time. Counting its
    // largest size gives all members the same smooth figure.
    const indexBytes = rows.count * INDEX_ENTRY_BYTES;
    const entries = Math.max(owners.ephemeralCount, owners.containers.size, owners.ttls.size, this.acls.size);
    return {
      usedBytes: arena.bytesUsed + rows.bytesUsed + indexBytes + heapBytes,
      reservedBytes: arena.bytesReserved + rows.bytes + index.bytes + heapBytes,
      heapBytes,
      structureFullness: Math.max(arena.slabFullness, entries / SET_ENTRIES_MAX),
    };
  }

  /** The memory that the first znode with this ACL needs for it. It is 0 if the ACL is in use. */
  addedAclBytes(acl: readonly ACL[]): number {
    return this.acls.addedBytes(acl);
  }

  /** The highest sequence counter of any znode, or 0 while all are below 1,000,000,000. */
  get highSequenceCounter(): number {
    return this.highCounters().reduce((highest, [, counter]) => Math.max(highest, counter), 0);
  }

  /** The sequence counters from 1,000,000,000 on. */
  highCounters(): [node: NodeRef, counter: number][] {
    return this.store.highCounters();
  }

  /** The largest child lists that take at least `bytesMin` in a reply. */
  largestChildLists(bytesMin: number): [parent: NodeRef, bytes: number][] {
    return this.store.wide.largest(bytesMin);
  }

  get ephemeralCount(): number {
    return this.#owners.ephemeralCount;
  }

  /**
   * Applies a txn and reports each change to `sink` as it is made. During replay over a fuzzy snapshot, the tree may
   * already contain the txn's effects (storage-formats 3.6). `header.type` must equal `body.type`.
   */
  apply(header: TxnHeader, body: TxnBody, sink: ChangeSink): TxnResult {
    const result = this.#applier.apply(header, body, sink);
    // Advance only after the whole txn is applied, so that a snapshot never claims a half-applied multi.
    if (header.zxid > this.lastProcessedZxid) this.lastProcessedZxid = header.zxid;
    this.digests.applied(header.zxid);
    return result;
  }

  /** Checks the tree against a txn's digest, after {@link apply}. On a mismatch it reports it and returns false. */
  checkDigest(zxid: Zxid, digest: TxnDigest | undefined): boolean {
    return this.digests.compareTxn(zxid, digest);
  }

  /** Sum of all node digests mod 2^64; 0 when digests are off. */
  treeDigest(): Int64 {
    return this.digests.sum.toInt64();
  }

  /** Recent tree digests at zxids divisible by 128, oldest first, for the `hash` admin command. */
  digestLog(): readonly ZxidDigest[] {
    return this.digests.log();
  }

  /** Paths of the session's ephemerals, in the order of their creation unless it has hundreds. */
  ephemeralsOf(session: SessionId): readonly string[] {
    return [...this.ephemeralPathsOf(session)];
  }

  /** Like {@link ephemeralsOf}, but builds each path when it is consumed. */
  ephemeralPathsOf(session: SessionId): Iterable<string> {
    return this.store.paths(this.#owners.ephemeralsOf(session));
  }

  /** The total length of the paths of the session's ephemerals. */
  ephemeralPathCharsOf(session: SessionId): number {
    return this.#owners.pathCharsOf(session);
  }

  /** The session's ephemerals other than `skipped`, as runs of consecutive ones that have the same parent. */
  *ephemeralRunsOf(session: SessionId, skipped: ReadonlySet<NodeRef>): Iterable<SiblingRun> {
    const rows = [...this.#owners.ephemeralsOf(session)];
    for (let at = 0; at < rows.length;) {
      const run = this.store.rows.siblingRun(rows, at, skipped);
      if (run.count > 0) yield run;
      at += Math.max(1, run.count);
    }
  }

  ephemeralRowsOf(session: SessionId): Iterable<NodeRef> {
    return this.#owners.ephemeralsOf(session);
  }

  ephemeralCountOf(session: SessionId): number {
    return this.#owners.ephemeralCountOf(session);
  }

  get ephemeralsBySubtree(): SubtreeCounter {
    return this.#changes.ephemerals;
  }

  /** Sessions that own at least one ephemeral. */
  ephemeralOwners(): Iterable<SessionId> {
    return this.#owners.sessions();
  }

  /**
   * Deletes a session's ephemeral znodes without a txn, using `lastProcessedZxid`, and returns their paths. It is used
   * for sessions that are found to be dead at startup.
   */
  removeEphemerals(session: SessionId, sink: ChangeSink): readonly string[] {
    const paths = this.ephemeralsOf(session);
    this.#changes.deleteEphemerals(session, this.lastProcessedZxid, sink);
    return paths;
  }

  /** Sets /zookeeper/config from this server's own configuration, without a txn (quorum-protocol 5.2). */
  setConfiguration(data: Uint8Array, version: Zxid, timeMs: number): void {
    this.#changes.setData(CONFIG_PATH, data, -1, version, timeMs, NO_CHANGE_SINK);
  }

  /**
   * Whether `owner` looks like a TTL but counts as a session, with extendedTypesEnabled off (client-protocol 15 #13).
   */
  isStrandedTtlOwner(owner: Int64): boolean {
    return this.ownerRules.isStrandedTtl(owner.hi, owner.lo);
  }

  /** Starts a snapshot of the tree and the given sessions at `lastProcessedZxid`. */
  snapshotSource(sessions: SnapshotDeps["sessions"]): TreeSnapshotSource {
    return new TreeSnapshotSource(this.#snapshotDeps(sessions));
  }

  /** Like {@link snapshotSource}, for a snapshot that shows no later txn. `grow` is told what memory it takes. */
  exactSnapshotSource(
    sessions: SnapshotDeps["sessions"],
    grow: (bytes: number) => void,
  ): ExactSnapshotSource {
    const digest = { zxid: this.lastProcessedZxid, version: DIGEST_VERSION, treeDigest: this.treeDigest() };
    return new ExactSnapshotSource({
      ...this.#snapshotDeps(sessions),
      digest: () => (this.digests.isEnabled ? digest : undefined),
      ephemeralRowsOf: (session) => this.ephemeralRowsOf(session),
      grow,
    });
  }

  #snapshotDeps(sessions: SnapshotDeps["sessions"]): SnapshotDeps {
    return {
      reader: this,
      store: this.store,
      acls: this.acls,
      sessions,
      zxid: this.lastProcessedZxid,
      lastProcessedZxid: () => this.lastProcessedZxid,
      digest: () => (this.digests.isEnabled ? this.digests.last() : undefined),
    };
  }

  /** The rows of all containers. This set and {@link ttlZnodes} can be iterated while the tree changes. */
  get containers(): Rows {
    return this.#owners.containers;
  }

  get ttlZnodes(): Rows {
    return this.#owners.ttls;
  }

  /** The number of distinct ACLs in use, excluding the system znodes' built-in world:anyone:cdrwa. */
  get aclCount(): number {
    return this.acls.size;
  }
}
