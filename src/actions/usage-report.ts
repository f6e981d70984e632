// The dashboard's pages use this file too, so it must not depend on Node.js.
import type { Denied, Size } from "../protocol/children-scan.ts";

/** The size of a subtree, including its top. */
export interface UsageRow extends Size {
  readonly path: string;
  /** 0 for the root of the report. */
  readonly depth: number;
  readonly children: number;
  /** Set if some of its children have rows: the subtrees of the others together. */
  readonly others?: Size;
}

export interface UsageReport {
  /** Each subtree is followed by the rows of its children, largest first. */
  readonly subtrees: readonly UsageRow[];
  /** The znode with the most children, if it has at least 1,000. It need not have a row. */
  readonly widest?: { readonly path: string; readonly children: number } | undefined;
  readonly unreadable: Denied;
}
