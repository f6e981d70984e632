import { ttlMsOf } from "../../protocol/ephemeral-owner.ts";
import { Int64 } from "../../protocol/int64.ts";
import { type JuteWriter, setLong } from "../../protocol/jute-writer.ts";
import type { ACL, Stat, StatPersisted } from "../../protocol/records/data.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { AclCache } from "./acl-cache.ts";
import { CACHED_CHILDREN_MIN } from "./child-lists.ts";
import { DoubleField, IntField, RowStat } from "./node-rows.ts";
import type { OwnerRules } from "./owner.ts";
import { rowContentCrc } from "./row-digest.ts";
import { NO_NODE, type NodeRef, type OwnerKind } from "./tree-types.ts";
import type { ZnodeStore } from "./znode-store.ts";

const STAT = new RowStat();
const STAT_BYTES = 68;

/**
 * The read-only methods of the tree. Unless stated otherwise, a method requires a row that is in use and does not
 * allocate.
 */
export class ZnodeReader {
  protected readonly store: ZnodeStore;
  protected readonly acls: AclCache;
  protected readonly ownerRules: OwnerRules;
  #visits = 0;

  constructor(store: ZnodeStore, acls: AclCache, ownerRules: OwnerRules) {
    this.store = store;
    this.acls = acls;
    this.ownerRules = ownerRules;
  }

  /** The number of znodes, including the root. Apache's four-letter words and JMX add one, counting both "" and "/". */
  get nodeCount(): number {
    return this.store.rows.count;
  }

  /** How many znodes lists and counts have walked over so far. The increase during a read measures its work. */
  get visits(): number {
    return this.#visits + this.store.lists.encoded;
  }

  /** Adds the work of a read that the methods here do not count. */
  countVisits(count: number): void {
    this.#visits += count;
  }

  /** Finds the znode at `path`. Both "" and "/" are the root. Returns NO_NODE (-1) for a missing or malformed path. */
  lookup(path: string): NodeRef {
    return this.store.lookup(path);
  }

  /** A hash of any path. Its seed is secret, so clients cannot craft collisions. */
  hashOf(path: string): number {
    return this.store.index.hashOf(NO_NODE, path, 0, path.length);
  }

  child(n: NodeRef, name: string): NodeRef {
    return this.store.child(n, name, 0, name.length);
  }

  /** Returns the znode's parent, or NO_NODE for the root. */
  parent(n: NodeRef): NodeRef {
    return this.store.parent(n);
  }

  /** Returns the znode's full path. Allocates a string. */
  pathOf(n: NodeRef): string {
    return this.store.path(n);
  }

  /** Returns the znode's name, or "" for the root. Allocates a string. */
  nameOf(n: NodeRef): string {
    return this.store.name(n);
  }

  czxid(n: NodeRef): Zxid {
    return this.store.rows.double(n, DoubleField.czxid) as Zxid;
  }

  mzxid(n: NodeRef): Zxid {
    return this.store.rows.double(n, DoubleField.mzxid) as Zxid;
  }

  pzxid(n: NodeRef): Zxid {
    return this.store.rows.double(n, DoubleField.pzxid) as Zxid;
  }

  /** The creation time. Like mtime, it is in Unix milliseconds on the leader's clock. */
  ctime(n: NodeRef): number {
    return this.store.rows.double(n, DoubleField.ctime);
  }

  mtime(n: NodeRef): number {
    return this.store.rows.double(n, DoubleField.mtime);
  }

  version(n: NodeRef): number {
    return this.store.rows.int(n, IntField.version);
  }

  /** The stored counter: how many children were ever created. Sequence suffixes come from it. */
  cversion(n: NodeRef): number {
    return this.store.rows.int(n, IntField.cversion);
  }

  aversion(n: NodeRef): number {
    return this.store.rows.int(n, IntField.aversion);
  }

  numChildren(n: NodeRef): number {
    return this.store.rows.int(n, IntField.numChildren);
  }

  /** The length of the data in bytes, or 0 if it is null. */
  dataLength(n: NodeRef): number {
    return this.store.dataLength(n);
  }

  ownerKind(n: NodeRef): OwnerKind {
    const { rows } = this.store;
    return this.ownerRules.kindOf(rows.int(n, IntField.ownerHi), rows.int(n, IntField.ownerLo));
  }

  /** The owner as stored on disk (client-protocol 4.4). Clients see this value only for ephemeral znodes. */
  ephemeralOwner(n: NodeRef): Int64 {
    const { rows } = this.store;
    const hi = rows.int(n, IntField.ownerHi);
    const lo = rows.int(n, IntField.ownerLo);
    return hi === 0 && lo === 0 ? Int64.ZERO : new Int64(hi, lo);
  }

  /** The time to live of a TTL znode. */
  ttlMs(n: NodeRef): number {
    return ttlMsOf(this.store.rows.int(n, IntField.ownerHi), this.store.rows.int(n, IntField.ownerLo));
  }

  /** Returns a view of the data that is valid until the next txn or step of compaction. Copy it to keep it longer. */
  data(n: NodeRef): Uint8Array | null {
    return this.store.data(n);
  }

  /** Writes the data as a jute buffer. */
  writeData(n: NodeRef, writer: JuteWriter): void {
    writer.writeBuffer(this.store.data(n));
  }

  /** The id of the znode's ACL. Equal ACLs share an id, and ids are never reused. -1 is world:anyone:cdrwa. */
  aclId(n: NodeRef): number {
    return this.acls.idOf(this.store.rows.int(n, IntField.aclSlot));
  }

  acl(n: NodeRef): readonly ACL[] {
    return this.acls.aclOf(this.store.rows.int(n, IntField.aclSlot));
  }

  /** Resolves an id from {@link aclId} or a ChangeSink. An id no longer in use gives an ACL that grants nothing. */
  aclById(aclId: number): readonly ACL[] {
    return this.acls.aclById(aclId);
  }

  /** Returns the names of the children in creation order. Allocates the strings. */
  childNames(n: NodeRef): readonly string[] {
    const names: string[] = [];
    for (let row = this.store.firstChild(n); row !== NO_NODE; row = this.store.nextSibling(row)) {
      names.push(this.store.name(row));
    }
    return names;
  }

  /** Writes the names of the children as a jute vector, without creating strings. */
  writeChildNames(n: NodeRef, writer: JuteWriter): void {
    const count = this.numChildren(n);
    writer.writeInt(count);
    if (count >= CACHED_CHILDREN_MIN) {
      this.store.lists.write(n, writer);
      return;
    }
    this.#visits += count;
    for (let row = this.store.firstChild(n); row !== NO_NODE; row = this.store.nextSibling(row)) {
      const name = this.store.nameView(row);
      writer.writeInt(name.length);
      writer.writeRaw(name);
    }
  }

  /** The first of the children, in the order of {@link childNames}, or NO_NODE. */
  firstChild(n: NodeRef): NodeRef {
    return this.store.firstChild(n);
  }

  nextSibling(n: NodeRef): NodeRef {
    this.#visits++;
    return this.store.nextSibling(n);
  }

  /** Calls `visit` for each child whose czxid is at least `czxidMin`, oldest first, until it returns false. */
  visitChildrenByAge(n: NodeRef, czxidMin: number, visit: (child: NodeRef) => boolean): void {
    this.store.order.visit(n, czxidMin, visit);
  }

  /** Does a bounded part of the sort that {@link visitChildrenByAge} may need. Returns true once none is left. */
  sortChildrenStep(n: NodeRef): boolean {
    return this.store.order.sortStep(n, this.store.czxidMax);
  }

  /** The length of the name in bytes. */
  nameLength(n: NodeRef): number {
    return this.store.nameLength(n);
  }

  /** Writes the name as a jute string. */
  writeName(n: NodeRef, writer: JuteWriter): void {
    writer.writeBuffer(this.store.nameView(n));
  }

  /** Counts the descendants of `n`, for getAllChildrenNumber. A large subtree is walked only the first time. */
  countDescendants(n: NodeRef): number {
    if (n === this.store.root) return this.nodeCount - 1;
    const known = this.store.descendants.get(n);
    if (known !== undefined) return known;
    let count = 0;
    for (let row = this.store.nextInWalk(n, n); row !== NO_NODE; row = this.store.nextInWalk(row, n)) count++;
    this.#visits += count;
    this.store.descendants.remember(n, count);
    return count;
  }

  /** The Stat that clients see. Its cversion counts creates and deletes, and containers and TTL znodes have owner 0. */
  stat(n: NodeRef): Stat {
    this.store.rows.readStat(n, STAT);
    const numChildren = this.numChildren(n);
    const isEphemeral = this.ownerRules.kindOf(STAT.ownerHi, STAT.ownerLo) === "session";
    return {
      czxid: STAT.czxid as Zxid,
      mzxid: STAT.mzxid as Zxid,
      ctime: STAT.ctime,
      mtime: STAT.mtime,
      version: STAT.version,
      cversion: (2 * STAT.cversion - numChildren) | 0,
      aversion: STAT.aversion,
      ephemeralOwner: isEphemeral ? this.ephemeralOwner(n) : Int64.ZERO,
      dataLength: this.dataLength(n),
      numChildren,
      pzxid: STAT.pzxid as Zxid,
    };
  }

  /** Writes the 68 bytes of {@link stat} without creating the object. */
  writeStat(n: NodeRef, writer: JuteWriter): void {
    this.store.rows.readStat(n, STAT);
    const numChildren = this.numChildren(n);
    const isEphemeral = this.ownerRules.kindOf(STAT.ownerHi, STAT.ownerLo) === "session";
    const at = writer.length;
    const view = writer.extend(STAT_BYTES);
    setLong(view, at, STAT.czxid);
    setLong(view, at + 8, STAT.mzxid);
    setLong(view, at + 16, STAT.ctime);
    setLong(view, at + 24, STAT.mtime);
    view.setInt32(at + 32, STAT.version);
    view.setInt32(at + 36, 2 * STAT.cversion - numChildren);
    view.setInt32(at + 40, STAT.aversion);
    view.setInt32(at + 44, isEphemeral ? STAT.ownerHi : 0);
    view.setInt32(at + 48, isEphemeral ? STAT.ownerLo : 0);
    view.setInt32(at + 52, this.dataLength(n));
    view.setInt32(at + 56, numChildren);
    setLong(view, at + 60, STAT.pzxid);
  }

  /** The stat that snapshots store and from which the znode's digest is computed. */
  statPersisted(n: NodeRef): StatPersisted {
    return {
      czxid: this.czxid(n),
      mzxid: this.mzxid(n),
      ctime: this.ctime(n),
      mtime: this.mtime(n),
      version: this.version(n),
      cversion: this.cversion(n),
      aversion: this.aversion(n),
      ephemeralOwner: this.ephemeralOwner(n),
      pzxid: this.pzxid(n),
    };
  }

  /** Reads the stat as it is stored, into an object that can be used again. */
  readStat(n: NodeRef, stat: RowStat): void {
    this.store.rows.readStat(n, stat);
  }

  /** The part of the digest that covers the data and the path, which the caller must pass. */
  contentCrc(n: NodeRef, path: string): number {
    return rowContentCrc(this.store, n, path, path.length);
  }

  /** The znode's contribution to the tree digest, a uint32. It is 0 below /zookeeper/ or if digests are off. */
  nodeDigest(n: NodeRef): number {
    return this.store.rows.int(n, IntField.digest) >>> 0;
  }

  /** Whether any path since the tree was loaded has made the digest depend on a charset. */
  get hasNonAsciiPaths(): boolean {
    return this.store.hasWideNames;
  }
}
