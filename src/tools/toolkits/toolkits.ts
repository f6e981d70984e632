import { snapshotComparer } from "./snapshot-comparer.ts";
import { snapshotSummary } from "./snapshot-summary.ts";
import { snapshotToolkit } from "./snapshot-toolkit.ts";
import { type Terminal, ToolkitError } from "./toolkit.ts";
import { txnLogToolkit } from "./txn-log-toolkit.ts";

const TOOLKITS = new Map([
  ["zkTxnLogToolkit", txnLogToolkit],
  ["zkSnapShotToolkit", snapshotToolkit],
  ["zkSnapshotComparer", snapshotComparer],
  ["zkSnapshotRecursiveSummaryToolkit", snapshotSummary],
]);

/** Runs the toolkit that the first argument names. Resolves with the exit code. */
export async function runToolkit(
  [name = "", ...args]: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const toolkit = TOOLKITS.get(name);
  if (toolkit !== undefined) return toolkit(args, terminal);
  throw new ToolkitError(
    `usage: menagerie toolkit NAME [arguments]\nNAME is one of ${[...TOOLKITS.keys()].join(", ")}`,
    2,
  );
}
