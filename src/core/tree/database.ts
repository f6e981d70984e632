import type { Buffer } from "node:buffer";
import { OpCode } from "../../protocol/opcode.ts";
import type { ACL, StatPersisted } from "../../protocol/records/data.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { decodeTxn, type LoggedTxn } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { LostEphemerals } from "../access/rules/own-ephemerals.ts";
import { concernsRules } from "../access/rules/stored-rules.ts";
import { fixedBudget, type MemoryBudget } from "../memory/memory-budget.ts";
import type { Journal } from "../move/journal.ts";
import { changesZnodes } from "./changes-znodes.ts";
import { CommittedLog } from "./committed-log.ts";
import { DataTree } from "./data-tree.ts";
import { DIGEST_VERSION } from "./digest.ts";
import type { QuotaRegistry } from "./quota.ts";
import type { TreeSnapshotSource } from "./snapshot-source.ts";
import {
  type ChangeSink,
  type DataTreeOptions,
  NO_CHANGE_SINK,
  type TxnResult,
  type ZxidDigest,
} from "./tree-types.ts";

export interface DatabaseOptions extends DataTreeOptions {
  /** `zookeeper.commitLogCount`: how many committed txns are kept for learners a little behind; default 500. */
  readonly commitLogCount?: number;
  /** A standalone server has no learners, so it keeps no copies of the txns that it replays. */
  readonly isStandalone?: boolean;
  /** The memory that the database may take. By default there is no limit. */
  readonly budget?: MemoryBudget;
}

/** The replicated state of a global session. */
export interface SessionRow {
  readonly id: SessionId;
  readonly timeoutMs: number;
}

/** Ephemerals that a dead session had left behind. */
export interface RemovedEphemerals {
  readonly session: SessionId;
  readonly paths: readonly string[];
}

/**
 * Is called before a txn is applied, and returns the sink to apply it with: `sink`, or one that passes everything on to
 * it. The buffers of `txn` are only valid during the call.
 */
export type TxnObserver = (txn: LoggedTxn, sink: ChangeSink) => ChangeSink;

const COMMIT_LOG_COUNT = 500;
/** What a znode takes in a snapshot beside its path and data: two lengths, the id of its ACL and its stat. */
const ZNODE_BYTES = 76;

/**
 * All replicated state: the tree and the global sessions. It is recovered from a snapshot and the log, changed by txns,
 * and can be snapshotted while it changes. It structurally implements the storage layer's `RecoveryTarget`.
 */
export class Database {
  readonly tree: DataTree;
  readonly committed: CommittedLog;
  readonly budget: MemoryBudget;
  /** Empty unless an operator is watching changes or taking a backup. */
  readonly observers = new Set<TxnObserver>();
  /** Increases with every txn that may change the rules or the administrators. */
  rulesVersion = 0;
  /** The last applied txn that has changed a znode. Undefined if there has been none since the snapshot. */
  lastChangeZxid: Zxid | undefined;
  /** The recent txns, for sessions that move here. A member starts it when it first serves this database. */
  journal: Journal | undefined;
  readonly #lostEphemerals: LostEphemerals;
  readonly #isStandalone: boolean;
  readonly #sessions = new Map<string, SessionRow>();
  #isLoading = false;
  #isLoaded = false;
  #snapshotZxid: Zxid | undefined;
  #snapshotDigest: ZxidDigest | undefined;
  #lastReplayed: LoggedTxn | undefined;

  constructor(options: DatabaseOptions) {
    this.tree = new DataTree(options);
    this.#lostEphemerals = new LostEphemerals(this.tree);
    this.budget = options.budget ?? fixedBudget(Number.POSITIVE_INFINITY);
    this.committed = new CommittedLog(options.commitLogCount ?? COMMIT_LOG_COUNT, this.budget);
    this.#isStandalone = options.isStandalone ?? false;
  }

  /** The global sessions by `id.key`, maintained by createSession and closeSession txns. */
  get sessions(): ReadonlyMap<string, SessionRow> {
    return this.#sessions;
  }

  get quota(): QuotaRegistry {
    return this.tree.quota;
  }

  /** The zxid of the snapshot that this database was loaded from, if any. */
  get snapshotZxid(): Zxid | undefined {
    return this.#snapshotZxid;
  }

  /** The approximate size of a snapshot, without compression. */
  get snapshotBytes(): number {
    return this.tree.approximateDataBytes + this.tree.nodeCount * ZNODE_BYTES;
  }

  get lastProcessedZxid(): Zxid {
    return this.tree.lastProcessedZxid;
  }

  /**
   * Applies a committed txn to the sessions and the tree, then verifies its digest. The session table is updated first,
   * because it must never lag behind `lastProcessedZxid` (ZOOKEEPER-3144).
   */
  applyTxn(txn: LoggedTxn, sink: ChangeSink): TxnResult {
    const { header, body } = txn;
    if (body.type === OpCode.createSession) {
      const { clientId } = header;
      this.#sessions.set(clientId.key, { id: clientId, timeoutMs: body.timeOut });
    } else if (body.type === OpCode.closeSession) {
      this.#sessions.delete(header.clientId.key);
    }
    this.#lostEphemerals.record(txn);
    let observed = sink;
    if (this.observers.size > 0) for (const observe of this.observers) observed = observe(txn, observed);
    const isJournaled = this.journal?.begin(txn) === true;
    const result = this.tree.apply(header, body, observed);
    if (changesZnodes(txn, this.tree)) this.lastChangeZxid = header.zxid;
    if (concernsRules(body)) this.rulesVersion++;
    if (isJournaled) this.journal!.end(result);
    this.tree.checkDigest(header.zxid, txn.digest);
    return result;
  }

  /**
   * Deletes the ephemeral znodes of sessions that do not exist, without a txn. A standalone server does this once at
   * startup (storage-formats 3.6); a leader proposes closeSession txns instead. TTL znodes that only look ephemeral
   * because extendedTypesEnabled is off are kept (client-protocol 15 #13).
   */
  removeDeadEphemerals(sink: ChangeSink = NO_CHANGE_SINK): readonly RemovedEphemerals[] {
    return this.deadSessions().map((session) => ({
      session,
      paths: this.tree.removeEphemerals(session, sink),
    }));
  }

  /** Ends all sessions and deletes their ephemerals, without a txn. Only for restored data that no server uses yet. */
  endSessions(): void {
    for (const { id } of this.#sessions.values()) this.tree.removeEphemerals(id, NO_CHANGE_SINK);
    this.#sessions.clear();
  }

  /** Whether another session may have deleted an ephemeral of this one at `path`. */
  mayHaveLost(session: SessionId, path: string): boolean {
    return this.#sessions.has(session.key) && this.#lostEphemerals.mayInclude(session, path);
  }

  /** Sessions that own ephemerals and do not exist. */
  deadSessions(): SessionId[] {
    return [...this.tree.ephemeralOwners()].filter(
      (session) => !this.#sessions.has(session.key) && !this.tree.isStrandedTtlOwner(session),
    );
  }

  /** Starts a snapshot at the current `lastProcessedZxid`. */
  snapshotSource(): TreeSnapshotSource {
    return this.tree.snapshotSource(this.#sessions.values());
  }

  /**
   * Suspends digest checks after loading a fuzzy snapshot whose end zxid is unknown. Call {@link endFuzziness} once
   * every txn whose effects could be in the snapshot has been applied.
   */
  beginFuzziness(): void {
    this.tree.digests.beginFuzziness();
  }

  endFuzziness(): void {
    this.tree.digests.endFuzziness(this.lastProcessedZxid);
  }

  /** Loads a row of the snapshot's session table (`RecoveryTarget`). */
  session(id: SessionId, timeoutMs: number): void {
    this.#beginLoad();
    this.#sessions.set(id.key, { id, timeoutMs });
  }

  /** Loads a row of the snapshot's ACL map (`RecoveryTarget`). */
  acl(aclId: number, acl: readonly ACL[]): void {
    this.#beginLoad();
    this.tree.loader.acl(aclId, acl);
  }

  /** Loads a znode of the snapshot (`RecoveryTarget`). The root has the path "". `data` is copied. */
  node(path: string, data: Uint8Array | null, aclId: number, stat: StatPersisted): void {
    this.#beginLoad();
    this.tree.loader.node(path, data, aclId, stat);
  }

  /** Loads the siblings that follow the last {@link node}, and returns the offset after them (`RecoveryTarget`). */
  encodedNodes(bytes: Buffer, start: number): number {
    return this.tree.loader.siblings(bytes, start);
  }

  /** Loads the snapshot's digest (`RecoveryTarget`). It may follow {@link snapshotLoaded}, but must precede replay. */
  digest(digest: ZxidDigest): void {
    this.#snapshotDigest = digest;
    this.#validateSnapshot();
  }

  /** Finishes loading the znodes (`RecoveryTarget`). `zxid` comes from the snapshot's file name. */
  snapshotLoaded(zxid: Zxid): void {
    this.#beginLoad();
    this.#isLoaded = true;
    this.tree.loader.finish();
    this.tree.lastProcessedZxid = zxid;
    this.#snapshotZxid = zxid;
    this.#validateSnapshot();
  }

  /** Applies the next log record (`RecoveryTarget`). @throws JuteError if the bytes are not a valid txn */
  replay(bytes: Uint8Array): void {
    // `jute.maxbuffer` may have been higher when the record was written.
    const txn = decodeTxn(bytes, bytes.length);
    const previous = this.lastProcessedZxid;
    this.applyTxn(txn, NO_CHANGE_SINK);
    if (!this.#isStandalone) this.committed.append(txn.header.zxid, bytes, previous);
    this.#lastReplayed = txn;
  }

  /** Compares the tree with the digest in the last replayed txn (`RecoveryTarget`). */
  validateLastTxn(): "agrees" | "differs" | "unknown" {
    const digest = this.#lastReplayed?.digest;
    const { digests } = this.tree;
    if (digest === undefined || !digests.isEnabled || digests.fuzzyUntil !== undefined) return "unknown";
    if (digest.version !== DIGEST_VERSION) return "unknown";
    return digests.agrees(this.lastProcessedZxid, digest.treeDigest) ? "agrees" : "differs";
  }

  #beginLoad(): void {
    if (this.#isLoading) return;
    this.#isLoading = true;
    this.tree.loader.begin();
  }

  #validateSnapshot(): void {
    if (!this.#isLoaded || this.#snapshotZxid === undefined) return;
    this.tree.digests.snapshotLoaded(this.#snapshotZxid, this.#snapshotDigest);
  }
}
