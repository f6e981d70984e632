import { invariant } from "../../base/invariant.ts";
import type { BlockPool } from "./block-pool.ts";
import { CHUNK_BITS, CHUNK_MASK, RowTable } from "./row-table.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

/** Fields that need more than 32 bits. Those from `mzxid` on are in the extension. */
export const DoubleField = { czxid: 0, ctime: 1, mzxid: 2, mtime: 3, pzxid: 4 } as const;
export type DoubleField = (typeof DoubleField)[keyof typeof DoubleField];

/** The 32-bit fields. Those from `dataLength` on are in the extension. */
export const IntField = {
  nextSibling: 0,
  /** The previous sibling. In a first child, this points to the last child, so that appending needs no search. */
  prevSibling: 1,
  /** Row of the parent, -1 for the root, -2 for a row that is not in use. */
  parent: 2,
  /** Where the name is in the arena; meaningless while nameLength is 0. */
  nameRef: 3,
  /** Where the data is in the arena; meaningless while dataLength <= 0. */
  dataRef: 4,
  /** The znode's contribution to the tree digest, to be read as unsigned. 0 if it contributes nothing. */
  digest: 5,
  /** The length of the data in bytes, or -1 for null data. */
  dataLength: 7,
  /** Bytes of the name in UTF-8. */
  nameLength: 8,
  /** Slot in the ACL cache, -1 = world:anyone:cdrwa. */
  aclSlot: 9,
  firstChild: 10,
  numChildren: 11,
  version: 12,
  /** How many children were ever created: what snapshots call cversion. */
  cversion: 13,
  aversion: 14,
  ownerHi: 15,
  ownerLo: 16,
} as const;
export type IntField = (typeof IntField)[keyof typeof IntField];
/** The ints of the row itself. */
type FixedField = 0 | 1 | 2 | 3 | 4 | 5 | typeof REST;

const ROW_DOUBLES = 2;
const ROW_INTS = 7;
const EXTENSION_DOUBLES = 3;
const EXTENSION_INTS = 10;
/** The last int of a row. If it is negative, its complement is the extension. Otherwise it holds packed fields. */
const REST = 6;
const FREE = -2;
/** Packing a chunk takes up to a tenth of a millisecond. */
const PACKS_PER_STEP = 2;
/** This keeps the sums small integers, and lets V8 switch to optimised code between two calls. */
const RETIRED_SIBLINGS_MAX = 1024;

/**
 * How the ints of the extension are packed while there is none: a field is `((rest >> SHIFT) & MASK) + EMPTY`. The data
 * length has 12 bits, the name length 8 and the ACL slot 11. The other fields have no bits, so they must be empty.
 */
const SHIFT = Int32Array.of(0, 12, 20, 0, 0, 0, 0, 0, 0, 0);
const MASK = Int32Array.of(0xfff, 0xff, 0x7ff, 0, 0, 0, 0, 0, 0, 0);
const EMPTY = Int32Array.of(-1, 0, -1, NO_NODE, 0, 0, 0, 0, 0, 0);

/** The fields of a znode's stored stat, in an object that can be filled again and again without allocating. */
export class RowStat {
  czxid = 0;
  mzxid = 0;
  pzxid = 0;
  ctime = 0;
  mtime = 0;
  version = 0;
  cversion = 0;
  aversion = 0;
  ownerHi = 0;
  ownerLo = 0;
}

/** Rows that have the same parent, and the sum of their digests. */
export interface SiblingRun {
  readonly parent: NodeRef;
  readonly count: number;
  readonly digest: number;
}

/** The sums over the rows that {@link NodeRows.retireSiblings} has retired. */
export interface RetiredSiblings {
  readonly count: number;
  readonly digest: number;
  readonly dataBytes: number;
  /** They all had this ACL. */
  readonly aclSlot: number;
}

/**
 * Each znode is a row of numbers in typed arrays rather than an object, so even a million znodes give the garbage
 * collector nothing to trace.
 *
 * A persistent leaf that was never changed has a stat that follows from its czxid and ctime, so its row has only 44
 * bytes. A row gets an extension of 64 bytes when a field is first set to a value that the row cannot express. That
 * saves a fifth of a server's memory for a large tree of small znodes (decision 5).
 */
export class NodeRows {
  readonly #rows: RowTable;
  readonly #extensions: RowTable;
  readonly #ints: RowTable["ints"];
  readonly #doubles: RowTable["doubles"];
  #count = 0;

  constructor(pool?: BlockPool) {
    this.#rows = new RowTable(ROW_DOUBLES, ROW_INTS, FREE, pool);
    this.#extensions = new RowTable(EXTENSION_DOUBLES, EXTENSION_INTS, FREE, pool);
    this.#ints = this.#rows.ints;
    this.#doubles = this.#rows.doubles;
  }

  /** Rows in use. */
  get count(): number {
    return this.#count;
  }

  /** The bytes of all rows and extensions, including those that wait to be reused. */
  get bytes(): number {
    return this.#rows.bytes + this.#extensions.bytes;
  }

  /** The bytes of the rows and extensions that are in use. */
  get bytesUsed(): number {
    return this.#rows.bytesUsed + this.#extensions.bytesUsed;
  }

  /** Whether {@link pack} has work to do. */
  get isSparse(): boolean {
    return this.#rows.isSparse || this.#extensions.isSparse;
  }

  /** Gives back some of the memory of free rows, if there is much of it. */
  pack(): void {
    for (let i = 0; i < PACKS_PER_STEP; i++) {
      this.#rows.pack();
      this.#extensions.pack();
    }
  }

  /** Allocates a row with no links, null data, the open ACL, and 0 in all other fields. */
  allocate(): NodeRef {
    const row = this.#rows.allocate();
    this.#count++;
    const ints = this.#ints[row >> CHUNK_BITS]!;
    const at = this.#rows.at(row) * ROW_INTS;
    for (let field = 0; field < ROW_INTS; field++) ints[at + field] = field <= IntField.parent ? NO_NODE : 0;
    this.#setCreation(row, 0, 0);
    return row;
  }

  /** Ends the use of a row. Its other fields stay readable until {@link free}. */
  retire(row: NodeRef): void {
    invariant(this.fixed(row, IntField.parent) !== FREE, "a row is retired twice");
    this.setFixed(row, IntField.parent, FREE);
    this.#count--;
  }

  /** Sums up `rows` from `start` on, as long as they have the parent of the first one and are not in `skipped`. */
  siblingRun(rows: readonly NodeRef[], start: number, skipped: ReadonlySet<NodeRef>): SiblingRun {
    const parent = this.fixed(rows[start]!, IntField.parent);
    const end = Math.min(rows.length, start + RETIRED_SIBLINGS_MAX);
    const table = this.#rows;
    const { ints: chunks, isPacked } = table;
    const { parent: parentField, digest: digestField } = IntField;
    const hasSkipped = skipped.size > 0;
    let next = start;
    let digestHigh = 0;
    let digestLow = 0;
    for (; next < end; next++) {
      const row = rows[next]!;
      const ints = chunks[row >> CHUNK_BITS]!;
      const at = (isPacked ? table.at(row) : row & CHUNK_MASK) * ROW_INTS;
      if (ints[at + parentField] !== parent || (hasSkipped && skipped.has(row))) break;
      const digest = ints[at + digestField]!;
      digestHigh += digest >>> 16;
      digestLow += digest & 0xffff;
    }
    return { parent, count: next - start, digest: digestHigh * 0x1_0000 + digestLow };
  }

  /**
   * Unlinks and retires `rows` from `start` on, as long as they are leaves with the parent and the ACL of the first one,
   * are not in `kept`, and `willRetire` agrees. The rows must have an extension, as all ephemerals do.
   *
   * A large session ends before V8 has optimised this code, so it reads the arrays directly and unlinks adjacent
   * siblings together. Calling a method for each field would take several times as long.
   */
  retireSiblings(
    rows: readonly NodeRef[],
    start: number,
    kept: ReadonlySet<NodeRef>,
    willRetire?: (row: NodeRef) => boolean,
  ): RetiredSiblings {
    const parent = this.fixed(rows[start]!, IntField.parent);
    const aclSlot = this.int(rows[start]!, IntField.aclSlot);
    const end = Math.min(rows.length, start + RETIRED_SIBLINGS_MAX);
    const rowTable = this.#rows;
    const extensions = this.#extensions;
    const { ints: rowInts, isPacked } = rowTable;
    const { ints: extensionInts, isPacked: isExtensionPacked } = extensions;
    const { parent: parentField, digest: digestField, nextSibling: nextField } = IntField;
    const { aclSlot: aclField, firstChild: childField, dataLength: lengthField } = IntField;
    const hasKept = kept.size > 0;
    let next = start;
    let linkedFrom = start;
    let following = rows[start]!;
    // The digests are summed in halves, because unoptimised code allocates every number beyond 31 bits.
    let digestHigh = 0;
    let digestLow = 0;
    let dataBytes = 0;
    for (; next < end; next++) {
      const row = rows[next]!;
      if (row !== following) {
        this.unlink(parent, rows[linkedFrom]!, rows[next - 1]!);
        linkedFrom = next;
      }
      const ints = rowInts[row >> CHUNK_BITS]!;
      const at = (isPacked ? rowTable.at(row) : row & CHUNK_MASK) * ROW_INTS;
      const extension = ~ints[at + REST]!;
      const more = extensionInts[extension >> CHUNK_BITS]!;
      const position = isExtensionPacked ? extensions.at(extension) : extension & CHUNK_MASK;
      const moreAt = position * EXTENSION_INTS - ROW_INTS;
      if (ints[at + parentField] !== parent || more[moreAt + aclField] !== aclSlot) break;
      if (more[moreAt + childField] !== NO_NODE || (hasKept && kept.has(row))) break;
      if (willRetire?.(row) === false) break;
      following = ints[at + nextField]!;
      ints[at + parentField] = FREE;
      const digest = ints[at + digestField]!;
      const dataLength = more[moreAt + lengthField]!;
      digestHigh += digest >>> 16;
      digestLow += digest & 0xffff;
      if (dataLength > 0) dataBytes += dataLength;
    }
    if (linkedFrom < next) this.unlink(parent, rows[linkedFrom]!, rows[next - 1]!);
    const count = next - start;
    this.#count -= count;
    this.setInt(parent, IntField.numChildren, this.int(parent, IntField.numChildren) - count);
    return { count, digest: digestHigh * 0x1_0000 + digestLow, dataBytes, aclSlot };
  }

  /** Takes the adjacent children `from … to` out of the list of their siblings. */
  unlink(parent: NodeRef, from: NodeRef, to: NodeRef): void {
    const first = this.int(parent, IntField.firstChild);
    const next = this.fixed(to, IntField.nextSibling);
    const previous = this.fixed(from, IntField.prevSibling);
    if (first === from) this.setInt(parent, IntField.firstChild, next);
    else this.setFixed(previous, IntField.nextSibling, next);
    // The first child's prevSibling is the last child: it changes when the rows were first or last.
    if (next !== NO_NODE) this.setFixed(next, IntField.prevSibling, previous);
    else if (first !== from) this.setFixed(first, IntField.prevSibling, previous);
  }

  /** Frees a retired row. */
  free(row: NodeRef): void {
    const rest = this.fixed(row, REST);
    if (rest < 0) this.#extensions.free(~rest);
    this.#rows.free(row);
  }

  isInUse(row: NodeRef): boolean {
    return this.#rows.has(row) && this.fixed(row, IntField.parent) !== FREE;
  }

  /** A faster {@link int} for the fields that are never in the extension. */
  fixed(row: NodeRef, field: FixedField): number {
    return this.#ints[row >> CHUNK_BITS]![this.#rows.at(row) * ROW_INTS + field]!;
  }

  /** A faster {@link setInt} for the fields that are never in the extension. */
  setFixed(row: NodeRef, field: FixedField, value: number): void {
    this.#ints[row >> CHUNK_BITS]![this.#rows.at(row) * ROW_INTS + field] = value;
  }

  int(row: NodeRef, field: IntField): number {
    const value =
      this.#ints[row >> CHUNK_BITS]![this.#rows.at(row) * ROW_INTS + (field < REST ? field : REST)]!;
    if (field < REST) return value;
    const column = field - ROW_INTS;
    if (value >= 0) return ((value >> SHIFT[column]!) & MASK[column]!) + EMPTY[column]!;
    return this.#extensions.ints[~value >> CHUNK_BITS]![
      this.#extensions.at(~value) * EXTENSION_INTS + column
    ]!;
  }

  setInt(row: NodeRef, field: IntField, value: number): void {
    const ints = this.#ints[row >> CHUNK_BITS]!;
    const at = this.#rows.at(row) * ROW_INTS;
    if (field < REST) {
      ints[at + field] = value;
      return;
    }
    const column = field - ROW_INTS;
    const rest = ints[at + REST]!;
    if (rest >= 0 && (value - EMPTY[column]!) >>> 0 <= MASK[column]!) {
      const shift = SHIFT[column]!;
      ints[at + REST] = (rest & ~(MASK[column]! << shift)) | ((value - EMPTY[column]!) << shift);
      return;
    }
    const extension = rest < 0 ? ~rest : this.#extend(row);
    this.#extensions.ints[extension >> CHUNK_BITS]![
      this.#extensions.at(extension) * EXTENSION_INTS + column
    ] = value;
  }

  double(row: NodeRef, field: DoubleField): number {
    const rest = field < ROW_DOUBLES ? 0 : this.fixed(row, REST);
    if (rest >= 0)
      return this.#doubles[row >> CHUNK_BITS]![this.#rows.at(row) * ROW_DOUBLES + originOf(field)]!;
    const at = this.#extensions.at(~rest) * EXTENSION_DOUBLES - ROW_DOUBLES;
    return this.#extensions.doubles[~rest >> CHUNK_BITS]![at + field]!;
  }

  /** Sets a field. Set czxid before mzxid and pzxid, and ctime before mtime, because those may change along with it. */
  setDouble(row: NodeRef, field: DoubleField, value: number): void {
    if (field < ROW_DOUBLES) {
      this.#doubles[row >> CHUNK_BITS]![this.#rows.at(row) * ROW_DOUBLES + field] = value;
      return;
    }
    const rest = this.fixed(row, REST);
    if (rest >= 0 && value === this.double(row, field)) return;
    const extension = rest < 0 ? ~rest : this.#extend(row);
    const at = this.#extensions.at(extension) * EXTENSION_DOUBLES - ROW_DOUBLES;
    this.#extensions.doubles[extension >> CHUNK_BITS]![at + field] = value;
  }

  /** Reads the whole stat, which is faster than reading it field by field. */
  readStat(row: NodeRef, stat: RowStat): void {
    const creation = this.#doubles[row >> CHUNK_BITS]!;
    stat.czxid = creation[this.#rows.at(row) * ROW_DOUBLES + DoubleField.czxid]!;
    stat.ctime = creation[this.#rows.at(row) * ROW_DOUBLES + DoubleField.ctime]!;
    const rest = this.fixed(row, REST);
    if (rest >= 0) {
      stat.mzxid = stat.pzxid = stat.czxid;
      stat.mtime = stat.ctime;
      stat.version = stat.cversion = stat.aversion = stat.ownerHi = stat.ownerLo = 0;
      return;
    }
    const doubles = this.#extensions.doubles[~rest >> CHUNK_BITS]!;
    const doublesAt = this.#extensions.at(~rest) * EXTENSION_DOUBLES - ROW_DOUBLES;
    stat.mzxid = doubles[doublesAt + DoubleField.mzxid]!;
    stat.mtime = doubles[doublesAt + DoubleField.mtime]!;
    stat.pzxid = doubles[doublesAt + DoubleField.pzxid]!;
    const ints = this.#extensions.ints[~rest >> CHUNK_BITS]!;
    const at = this.#extensions.at(~rest) * EXTENSION_INTS - ROW_INTS;
    stat.version = ints[at + IntField.version]!;
    stat.cversion = ints[at + IntField.cversion]!;
    stat.aversion = ints[at + IntField.aversion]!;
    stat.ownerHi = ints[at + IntField.ownerHi]!;
    stat.ownerLo = ints[at + IntField.ownerLo]!;
  }

  /** Sets the whole stat. */
  setStat(row: NodeRef, stat: RowStat): void {
    this.#setCreation(row, stat.czxid, stat.ctime);
    if (this.fixed(row, REST) >= 0 && isAsCreated(stat)) return;
    this.setDouble(row, DoubleField.mzxid, stat.mzxid);
    this.setDouble(row, DoubleField.mtime, stat.mtime);
    this.setDouble(row, DoubleField.pzxid, stat.pzxid);
    this.setInt(row, IntField.version, stat.version);
    this.setInt(row, IntField.cversion, stat.cversion);
    this.setInt(row, IntField.aversion, stat.aversion);
    this.setInt(row, IntField.ownerHi, stat.ownerHi);
    this.setInt(row, IntField.ownerLo, stat.ownerLo);
  }

  #setCreation(row: NodeRef, czxid: number, ctime: number): void {
    const creation = this.#doubles[row >> CHUNK_BITS]!;
    creation[this.#rows.at(row) * ROW_DOUBLES + DoubleField.czxid] = czxid;
    creation[this.#rows.at(row) * ROW_DOUBLES + DoubleField.ctime] = ctime;
  }

  /** Gives the row an extension with the values that its fields have now, and returns it. */
  #extend(row: NodeRef): number {
    const extension = this.#extensions.allocate();
    const ints = this.#extensions.ints[extension >> CHUNK_BITS]!;
    const doubles = this.#extensions.doubles[extension >> CHUNK_BITS]!;
    const index = this.#extensions.at(extension);
    for (let i = 0; i < EXTENSION_INTS; i++) {
      ints[index * EXTENSION_INTS + i] = this.int(row, (ROW_INTS + i) as IntField);
    }
    for (let i = 0; i < EXTENSION_DOUBLES; i++) {
      doubles[index * EXTENSION_DOUBLES + i] = this.double(row, (ROW_DOUBLES + i) as DoubleField);
    }
    this.setFixed(row, REST, ~extension);
    return extension;
  }
}

/** Returns czxid for a zxid and ctime for a time. The zxids are the even fields, and the times are the odd ones. */
function originOf(field: number): number {
  return field & 1;
}

/** Whether this is the stat of a persistent znode that has not changed since it was created. */
function isAsCreated(stat: RowStat): boolean {
  return (
    stat.mzxid === stat.czxid &&
    stat.pzxid === stat.czxid &&
    stat.mtime === stat.ctime &&
    (stat.version | stat.cversion | stat.aversion | stat.ownerHi | stat.ownerLo) === 0
  );
}
