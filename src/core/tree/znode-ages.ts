import type { Instant } from "../../base/ports.ts";
import type { DataTree } from "./data-tree.ts";
import type { NodeRef } from "./tree-types.ts";

/**
 * The ages of znodes, including those that a clock which was ahead has dated in the future. By its mtime, such a TTL
 * znode would stay until that date. It cannot simply be deleted, because the present clock may be the wrong one. So its
 * age counts on the monotonic clock from the scan that first found it, which never exceeds its true age.
 */
export class ZnodeAges {
  readonly #tree: DataTree;
  /** All txns up to `zxid` had been applied at `elapsedMs`. Both ascend. */
  readonly #marks: { readonly zxid: number; readonly elapsedMs: number }[] = [];
  /** The last change of any znode that was found with a date in the future. */
  #futureZxid = 0;

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  /** The time since the znode was last modified. */
  ageMs(row: NodeRef, { wallMs, elapsedMs }: Instant): number {
    const ageMs = wallMs - this.#tree.mtime(row);
    if (ageMs >= 0) return ageMs;
    const mzxid = this.#tree.mzxid(row);
    this.#futureZxid = Math.max(this.#futureZxid, mzxid);
    return elapsedMs - (this.#marks.find(({ zxid }) => zxid >= mzxid)?.elapsedMs ?? elapsedMs);
  }

  /** Starts to count for the znodes that have been found with a date in the future since the last call. */
  mark(elapsedMs: number): void {
    if (this.#futureZxid > (this.#marks.at(-1)?.zxid ?? 0))
      this.#marks.push({ zxid: this.#futureZxid, elapsedMs });
  }
}
