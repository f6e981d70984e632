import { IntField, type NodeRows } from "./node-rows.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

const LENGTH_BYTES = 4;
/** A znode is tracked once its child list may have this size. */
const TRACKED_BYTES_MIN = 2048;
/** These bound the work of one query. The size of a longer list is extrapolated. */
const MEASURED_LISTS_MAX = 8;
const MEASURED_NAMES_MAX = 65_536;

/** Finds the largest child lists without walking the tree, and without adding work to a delete. */
export class WideZnodes {
  readonly #rows: NodeRows;
  /** The largest entry that each list has had. Times the number of children, it bounds the size of the list. */
  readonly #entryBytes = new Map<NodeRef, number>();

  constructor(rows: NodeRows) {
    this.#rows = rows;
  }

  /** Called after `row` was appended to the children of `parent`, which now has `count` of them. */
  linked(parent: NodeRef, row: NodeRef, count: number): void {
    const bytes = LENGTH_BYTES + this.#rows.int(row, IntField.nameLength);
    if (count * bytes >= TRACKED_BYTES_MIN && bytes > (this.#entryBytes.get(parent) ?? 0))
      this.#entryBytes.set(parent, bytes);
  }

  /** The largest lists with at least `bytesMin`, as getChildren encodes them. */
  largest(bytesMin: number): [parent: NodeRef, bytes: number][] {
    const bounds: [NodeRef, number][] = [];
    for (const [parent, entryBytes] of this.#entryBytes) {
      const count = this.#rows.isInUse(parent) ? this.#rows.int(parent, IntField.numChildren) : 0;
      if (count === 0) this.#entryBytes.delete(parent);
      else if (count * entryBytes >= bytesMin) bounds.push([parent, count * entryBytes]);
    }
    return bounds
      .sort((a, b) => b[1] - a[1])
      .slice(0, MEASURED_LISTS_MAX)
      .map(([parent]): [NodeRef, number] => [parent, this.#measure(parent)])
      .filter(([, bytes]) => bytes >= bytesMin);
  }

  #measure(parent: NodeRef): number {
    const rows = this.#rows;
    let bytes = 0;
    let names = 0;
    let row = rows.int(parent, IntField.firstChild);
    for (
      ;
      row !== NO_NODE && names < MEASURED_NAMES_MAX;
      row = rows.fixed(row, IntField.nextSibling), names++
    )
      bytes += LENGTH_BYTES + rows.int(row, IntField.nameLength);
    return Math.round((bytes / names) * rows.int(parent, IntField.numChildren));
  }
}
