import type { JuteWriter } from "../../protocol/jute-writer.ts";
import { IntField, type NodeRows } from "./node-rows.ts";
import type { PayloadArena } from "./payload-arena.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

/** Shorter lists are encoded for each request. */
export const CACHED_CHILDREN_MIN = 1024;
/** The most bytes that all cached lists take together. The least recently used ones are dropped first. */
export const CACHED_BYTES_MAX: number = 64 * 1024 * 1024;
/** One row in 2^RUN_BITS starts a run. */
const RUN_BITS = 8;
/** A list is dropped when this share of it has changed since its last use, because nearly every run is stale then. */
const CHANGED_SHARE_MAX = 1 / 64;
const LENGTH_BYTES = 4;

/** The encoded names of consecutive siblings. */
interface Run {
  readonly bytes: Uint8Array;
  /** The first row of the next run, or NO_NODE. */
  readonly next: NodeRef;
}

interface CachedList {
  /** By their first rows. */
  readonly runs: Map<NodeRef, Run>;
  bytes: number;
  changes: number;
}

/**
 * Caches the encoded names of large lists of children, in runs of about 256. A create or delete invalidates only its
 * own run, so listing 200,000 changing children is little more than a copy. A run starts at the first child and at each
 * row that a hash of its number selects, so the other runs never shift.
 */
export class ChildLists {
  /** How many names have been encoded so far. */
  encoded = 0;
  readonly #rows: NodeRows;
  readonly #arena: PayloadArena;
  /** By parent, least recently used first. */
  readonly #lists = new Map<NodeRef, CachedList>();
  #bytes = 0;

  constructor(rows: NodeRows, arena: PayloadArena) {
    this.#rows = rows;
    this.#arena = arena;
  }

  get bytes(): number {
    return this.#bytes;
  }

  has(parent: NodeRef): boolean {
    return this.#lists.has(parent);
  }

  /** Writes the names of all children as jute strings. */
  write(parent: NodeRef, writer: JuteWriter): void {
    const list = this.#lists.get(parent) ?? { runs: new Map(), bytes: 0, changes: 0 };
    this.#lists.delete(parent);
    this.#lists.set(parent, list);
    list.changes = 0;
    const runs: Run[] = [];
    for (let row = this.#rows.int(parent, IntField.firstChild); row !== NO_NODE; row = runs.at(-1)!.next)
      runs.push(list.runs.get(row) ?? this.#encode(list, row));
    writer.makeRoom(list.bytes);
    for (const { bytes } of runs) writer.writeRaw(bytes);
    for (const oldest of this.#lists.keys()) {
      if (this.#bytes <= CACHED_BYTES_MAX) return;
      this.#drop(oldest);
    }
  }

  /** Called after `row` was appended to the children of `parent`, and before it is removed from them. */
  changed(parent: NodeRef, row: NodeRef): void {
    const list = this.#lists.size === 0 ? undefined : this.#lists.get(parent);
    if (list === undefined) return;
    const rows = this.#rows;
    const count = rows.int(parent, IntField.numChildren);
    if (count < CACHED_CHILDREN_MIN || ++list.changes > count * CHANGED_SHARE_MAX) {
      this.#drop(parent);
      return;
    }
    this.#invalidate(list, row);
    const first = rows.int(parent, IntField.firstChild);
    if (row === first) return;
    // The run of the previous sibling either contains the row or points to it.
    let start = rows.fixed(row, IntField.prevSibling);
    while (start !== first && !startsRun(start)) start = rows.fixed(start, IntField.prevSibling);
    this.#invalidate(list, start);
  }

  #encode(list: CachedList, start: NodeRef): Run {
    const rows = this.#rows;
    let size = 0;
    let next = start;
    do {
      size += LENGTH_BYTES + rows.int(next, IntField.nameLength);
      next = rows.fixed(next, IntField.nextSibling);
      this.encoded++;
    } while (next !== NO_NODE && !startsRun(next));
    const run = { bytes: new Uint8Array(size), next };
    const view = new DataView(run.bytes.buffer);
    for (let row = start, at = 0; row !== next; row = rows.fixed(row, IntField.nextSibling)) {
      const length = rows.int(row, IntField.nameLength);
      view.setInt32(at, length);
      if (length > 0) this.#arena.copyOut(rows.fixed(row, IntField.nameRef), length, view, at + LENGTH_BYTES);
      at += LENGTH_BYTES + length;
    }
    list.runs.set(start, run);
    list.bytes += size;
    this.#bytes += size;
    return run;
  }

  #invalidate(list: CachedList, start: NodeRef): void {
    const size = list.runs.get(start)?.bytes.length ?? 0;
    list.runs.delete(start);
    list.bytes -= size;
    this.#bytes -= size;
  }

  #drop(parent: NodeRef): void {
    this.#bytes -= this.#lists.get(parent)!.bytes;
    this.#lists.delete(parent);
  }
}

/** The row number is hashed, because parents that are filled in turns get rows in a regular pattern. */
function startsRun(row: NodeRef): boolean {
  return Math.imul(row, 0x9e3779b1) >>> (32 - RUN_BITS) === 0;
}
