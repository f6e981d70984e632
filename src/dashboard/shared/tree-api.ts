/** The messages for browsing children, copying, moving and restoring. They extend those of `api.ts`. */
import type { ChangeLine, StepLine } from "../../protocol/history.ts";

/** The table of children loads this many names at a time, or a few more. */
export const RANGE_SIZE = 5_000;
/** How many paths a report lists for each kind of outcome. */
export const EXAMPLES_MAX = 10;

/** What the table shows about a child. */
export interface ChildRow {
  readonly dataLength: number;
  readonly numChildren: number;
  readonly mtime: number;
  readonly owner: string | null;
  /** The start of the data; null if the data is binary, large or not readable. */
  readonly preview: string | null;
}

/** A znode that an operation leaves alone. */
export interface Omission {
  readonly path: string;
  readonly reason: string;
}

/** The totals of a recursive ACL change so far. */
export interface AclProgress {
  readonly changed: number;
  readonly failed: number;
  readonly examples: readonly string[];
}

/** The totals of a copy or a move so far. */
export interface CopyProgress {
  /** The znodes to copy, which excludes the ephemeral ones. */
  readonly total: number;
  readonly ephemerals: number;
  readonly copied: number;
  readonly deleted: number;
  /** The copied znodes that a move has not deleted. */
  readonly kept: number;
  readonly examples: readonly Omission[];
  readonly warnings: readonly string[];
}

/** What a restore would do. */
export interface RestorePreview {
  /** The zxid whose state is restored. */
  readonly from: string;
  readonly fromTime: string | null;
  readonly to: string;
  /** Identifies the steps, so that only a plan that was shown is applied. */
  readonly fingerprint: string;
  readonly counts: Readonly<Record<StepLine["op"] | "conflict" | "skipped" | "hidden" | "counter", number>>;
  /** The first steps. Large values are left out. */
  readonly steps: readonly (Pick<StepLine, "op" | "path"> & Partial<Pick<StepLine, "before" | "after">>)[];
  readonly omissions: readonly Omission[];
  readonly notes: readonly string[];
}

export interface TreeAnswers {
  versions: { readonly versions: readonly ChangeLine[]; readonly hasMore: boolean };
  childRows: readonly (ChildRow | "NONODE" | "NOAUTH")[];
}

export interface TreePieces {
  /** `scanned` counts all names of this call so far. The last piece's cursor leads to the next range. */
  childRange: { readonly names: readonly string[]; readonly scanned: number; readonly cursor: string | null };
  copy: CopyProgress;
  restorePlan: RestorePreview;
  restore: { readonly applied: number; readonly warnings: readonly string[] };
  setAclOfSubtree: AclProgress;
}
