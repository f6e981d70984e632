import { IntField, type NodeRows } from "./node-rows.ts";
import { NO_NODE, type NodeRef } from "./tree-types.ts";

/** Smaller subtrees are walked for each request. */
export const COUNTED_DESCENDANTS_MIN = 1024;
const SUBTREES_MAX = 4096;

/** Keeps the sizes of large subtrees up to date once they have been counted, so that only the first count is a walk. */
export class DescendantCounts {
  readonly #rows: NodeRows;
  readonly #counts = new Map<NodeRef, number>();

  constructor(rows: NodeRows) {
    this.#rows = rows;
  }

  get(top: NodeRef): number | undefined {
    return this.#counts.get(top);
  }

  remember(top: NodeRef, count: number): void {
    if (count < COUNTED_DESCENDANTS_MIN) return;
    if (this.#counts.size >= SUBTREES_MAX) this.#counts.delete(this.#counts.keys().next().value!);
    this.#counts.set(top, count);
  }

  /** Called when `parent` has gained or lost leaves. A subtree that becomes small is forgotten before its row is. */
  changed(parent: NodeRef, delta: number): void {
    const counts = this.#counts;
    if (counts.size === 0) return;
    for (let row = parent; row !== NO_NODE; row = this.#rows.fixed(row, IntField.parent)) {
      const count = counts.get(row);
      if (count === undefined) continue;
      if (count + delta < COUNTED_DESCENDANTS_MIN) counts.delete(row);
      else counts.set(row, count + delta);
    }
  }
}
