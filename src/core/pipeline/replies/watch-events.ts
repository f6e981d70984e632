import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { RULES_PATH } from "../../../protocol/rules.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { TxnBody } from "../../../protocol/txn.ts";
import { ZXID_NONE, type Zxid } from "../../../protocol/zxid.ts";
import { isRedactionPath } from "../../access/redactions.ts";
import { ownerAt, ownersDeletedBy } from "../../access/rules/own-ephemerals.ts";
import type { RulePolicy } from "../../access/rules/rule-policy.ts";
import { concernsRules } from "../../access/rules/stored-rules.ts";
import type { AccessControl } from "../../auth/acl.ts";
import { NO_IDS } from "../../auth/auth-scheme.ts";
import { Perms } from "../../auth/perms.ts";
import type { ConnectionId } from "../../connection-id.ts";
import { OPEN_ACL_ID } from "../../tree/acl-cache.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { Database } from "../../tree/database.ts";
import type { ChangeSink, WatchedPaths } from "../../tree/tree-types.ts";
import { WatchManager } from "../../watch/watch-manager.ts";
import { type DeferredEvent, type DeliverWatchEvent, WatchEventCode } from "../../watch/watch-types.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import type { Connection } from "../connections/connection.ts";
import type { Outbox } from "./outbox.ts";
import { type Replies, writeNotification } from "./replies.ts";

/** The events that are always kept for a connection while a rule hides their znodes from it. */
const WITHHELD_MIN = 1000;
/** The memory for the further events of all connections. */
const OVERFLOW_BYTES_MAX = 16 * 1024 * 1024;
const WITHHELD_EVENT_BYTES = 160;
const WITHHELD_PATH_CHARS_MAX = 1024;

/** The metric for the number of watches that each kind of change fires. */
const FIRED_METRICS = {
  [WatchEventCode.NodeCreated]: "node_created_watch_count",
  [WatchEventCode.NodeDeleted]: "node_deleted_watch_count",
  [WatchEventCode.NodeDataChanged]: "node_changed_watch_count",
  [WatchEventCode.NodeChildrenChanged]: "node_children_watch_count",
} as const;

/**
 * Turns tree changes into watch notifications. The watch manager finds the watchers, and the znode's ACL and the rules
 * decide which of them may be notified. Each frame is encoded once, however many connections receive it.
 */
export class WatchEvents implements ChangeSink {
  readonly watches: WatchManager;
  /** The number of events that the latest txn has caused, including an estimate of those that are sent later. */
  txnEvents = 0;
  readonly #database: Database;
  readonly #tree: DataTree;
  readonly #ca: AccessControl;
  readonly #rules: RulePolicy;
  readonly #connections: ReadonlyMap<ConnectionId, Connection>;
  readonly #outbox: Outbox;
  readonly #replies: Replies;
  readonly #stats: ServerStats;
  readonly #frame = new JuteWriter(256);
  /** The memory of each connection's withheld events beyond {@link WITHHELD_MIN}, and their sum. */
  readonly #overflow = new Map<Connection, number>();
  #overflowBytes = 0;
  #encoded = this.#frame.bytes();
  #zxid: Zxid = ZXID_NONE;
  #encodedType = 0;
  #encodedPath = "";
  #fired = 0;
  /** An ACL of this txn that lets everybody read, so that thousands of watchers need one check. */
  #readableAclId: number = OPEN_ACL_ID;
  /** The owners of the ephemerals that this txn deletes. They are only needed while a rule denies reads. */
  #formerOwners: ReadonlyMap<string, SessionId> | undefined;

  constructor(
    database: Database,
    ca: AccessControl,
    rules: RulePolicy,
    connections: ReadonlyMap<ConnectionId, Connection>,
    outbox: Outbox,
    replies: Replies,
    stats: ServerStats,
    watches?: WatchManager,
  ) {
    this.#database = database;
    this.#tree = database.tree;
    this.#ca = ca;
    this.#rules = rules;
    this.#connections = connections;
    this.#outbox = outbox;
    this.#replies = replies;
    this.#stats = stats;
    const deliver: DeliverWatchEvent = (connection, type, path, aclId) => {
      this.#deliver(connection, type, path, aclId);
    };
    this.watches = watches ?? new WatchManager(deliver);
    this.watches.redirect(deliver, (type, path, aclId, watchers) => this.#defer(type, path, aclId, watchers));
  }

  get watched(): WatchedPaths {
    return this.watches;
  }

  /** Sets the zxid for the changes that follow. Their notifications carry it, as in Apache since 3.9. */
  startTxn(zxid: Zxid, body: TxnBody): void {
    // A new rule must not withhold an earlier event, because setWatches would not report that one as missed.
    if (this.watches.deferred.isPending && concernsRules(body)) this.watches.deferred.fireAll();
    this.#formerOwners = this.#rules.current.deniesReads ? ownersDeletedBy(this.#tree, body) : undefined;
    this.txnEvents = 0;
    this.#zxid = zxid;
    this.#readableAclId = OPEN_ACL_ID;
    this.#encodedType = 0;
  }

  created(path: string, aclId: number): void {
    // A cache of the whole tree would descend into the rules or the redactions, which it may not read. The first
    // redaction is not restricted yet while its txn is applied.
    if (path === RULES_PATH || isRedactionPath(path)) return;
    this.watches.created(path, aclId);
    if (this.#fired > 0) this.#countFired(WatchEventCode.NodeCreated);
  }

  deleted(path: string, aclId: number): void {
    this.watches.deleted(path, aclId);
    if (this.#fired > 0) this.#countFired(WatchEventCode.NodeDeleted);
  }

  dataChanged(path: string, aclId: number): void {
    this.watches.dataChanged(path, aclId);
    if (this.#fired > 0) this.#countFired(WatchEventCode.NodeDataChanged);
  }

  childrenChanged(parentPath: string, parentAclId: number): void {
    this.watches.childrenChanged(parentPath, parentAclId);
    if (this.#fired > 0) this.#countFired(WatchEventCode.NodeChildrenChanged);
  }

  /** Sends an event that a connection missed while disconnected. It has no zxid, and setWatches has checked READ. */
  sendMissed(connection: Connection, type: WatchEventCode, path: string): void {
    const mayBeOwn =
      type === WatchEventCode.NodeDeleted && this.#database.mayHaveLost(connection.sessionId, path);
    if (!mayBeOwn && !this.#passesRules(connection, type, path)) return;
    this.#encode(type, path, ZXID_NONE);
    this.#encodedType = 0;
    this.#replies.notify(connection, this.#encoded);
  }

  /**
   * Whether the rules let the connection have an event now. If not, the event is kept until they do, because a client
   * whose watch has been used up without an event would wait forever.
   */
  #passesRules(connection: Connection, type: WatchEventCode, path: string, formerOwner?: SessionId): boolean {
    if (!this.#rules.current.deniesReads) return true;
    if ((formerOwner ?? ownerAt(this.#tree, path))?.equals(connection.sessionId)) return true;
    if (this.#rules.mayRead(connection, path)) return true;
    this.#replies.forbidMove(connection);
    connection.withheldEvents ??= new Map();
    const withheld = connection.withheldEvents;
    const key = `${type}${path}`;
    // A repeated event moves to the end, so that the last one for a path tells its state.
    const isKept =
      withheld.delete(key) ||
      (path.length <= WITHHELD_PATH_CHARS_MAX &&
        (withheld.size < WITHHELD_MIN || this.#reserveOverflow(connection, path)));
    if (isKept) withheld.set(key, { type, path });
    return false;
  }

  #reserveOverflow(connection: Connection, path: string): boolean {
    // The path is stored in the key too.
    const bytes = WITHHELD_EVENT_BYTES + 4 * path.length;
    if (!this.#overflow.has(connection)) {
      this.#releaseOverflow();
      this.#overflow.set(connection, 0);
    }
    if (this.#overflowBytes + bytes > OVERFLOW_BYTES_MAX) return false;
    this.#overflow.set(connection, this.#overflow.get(connection)! + bytes);
    this.#overflowBytes += bytes;
    return true;
  }

  #releaseOverflow(): void {
    for (const [connection, bytes] of this.#overflow) {
      if (connection.phase !== "closed" && connection.withheldEvents!.size >= WITHHELD_MIN) continue;
      this.#overflow.delete(connection);
      this.#overflowBytes -= bytes;
    }
  }

  /** Sends the withheld events that the rules now permit. Call it when they or a connection's identities have changed. */
  releaseWithheld(connections: Iterable<Connection> = this.#connections.values()): void {
    for (const connection of connections) {
      const withheld = connection.withheldEvents;
      if (withheld === undefined) continue;
      this.watches.deferred.catchUp(connection.id);
      const access = this.#rules.accessOf(connection, connection.ids, connection.sessionId);
      for (const [key, { type, path }] of withheld) {
        if (!access.may("read", path)) continue;
        withheld.delete(key);
        this.sendMissed(connection, type, path);
      }
      if (this.#overflow.has(connection)) this.#releaseOverflow();
    }
  }

  #countFired(type: WatchEventCode): void {
    this.#stats.summaries[FIRED_METRICS[type]].add(this.#fired);
    this.#fired = 0;
  }

  #deliver(id: ConnectionId, type: WatchEventCode, path: string, aclId: number): void {
    this.#fired++;
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    if (aclId !== this.#readableAclId && !this.#mayRead(connection, aclId)) return;
    if (!this.#passesRules(connection, type, path, this.#formerOwners?.get(path))) return;
    if (type !== this.#encodedType || path !== this.#encodedPath) {
      this.#encode(type, path, this.#zxid);
      this.#encodedType = type;
      this.#encodedPath = path;
    }
    this.txnEvents++;
    this.#replies.notify(connection, this.#encoded);
  }

  #defer(type: WatchEventCode, path: string, aclId: number, watchers: number): DeferredEvent | undefined {
    const outbox = this.#outbox;
    const { deferred } = this.watches;
    // A member without a leader has no further turns for this, and must know whose output it has withheld.
    if (outbox.isWithholding) return undefined;
    this.txnEvents += watchers;
    outbox.deferred = deferred;
    const acl = this.#tree.aclById(aclId);
    const isPublic = this.#ca.allows(acl, Perms.READ, NO_IDS);
    const writer = new JuteWriter(256);
    writeNotification(writer, type, path, this.#zxid);
    const frame = writer.bytes();
    const owner = this.#formerOwners?.get(path) ?? ownerAt(this.#tree, path);
    let fired = 0;
    return {
      deliver: (id) => {
        fired++;
        const connection = this.#connections.get(id);
        if (connection === undefined || !(isPublic || this.#ca.allows(acl, Perms.READ, connection.ids)))
          return;
        if (!this.#passesRules(connection, type, path, owner)) return;
        // Since the change, a rule may have expired or the client may have logged in. Earlier events go first.
        if (connection.withheldEvents !== undefined) this.releaseWithheld([connection]);
        this.#replies.notify(connection, frame);
      },
      completed: () => {
        if (fired > 0) this.#stats.summaries[FIRED_METRICS[type]].add(fired);
        if (!deferred.isPending) outbox.deferred = undefined;
      },
    };
  }

  #mayRead({ ids }: Connection, aclId: number): boolean {
    const acl = this.#tree.aclById(aclId);
    if (!this.#ca.allows(acl, Perms.READ, NO_IDS)) return this.#ca.allows(acl, Perms.READ, ids);
    this.#readableAclId = aclId;
    return true;
  }

  #encode(type: WatchEventCode, path: string, zxid: Zxid): void {
    this.#frame.reset();
    writeNotification(this.#frame, type, path, zxid);
    this.#encoded = this.#frame.bytes();
  }
}
