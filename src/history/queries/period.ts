// Learns from the log alone what a period has changed, so that a query need not load the rest of its subtree.

import { Fifo } from "../../base/fifo.ts";
import { CONFIG_PATH, isTooDeep, QUOTA_PATH } from "../../protocol/path.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { HistoryUnavailableError } from "../history-errors.ts";
import { isInScope } from "../history-types.ts";
import { keysOfScope } from "../index/keys.ts";
import { txnIn } from "../index/read-records.ts";
import { completeSpan, replayAt } from "../replay/reach.ts";
import { type Focus, focusOn, withQuotaUsage } from "./focus.ts";
import type { Changed } from "./logged-operation.ts";
import type { QueryContext } from "./query-context.ts";
import { listedPaths, setsOnlyData } from "./session-txns.ts";

/** With more changed paths than this, their list would need about as much memory as the subtree. */
export const CHANGED_PATHS_MAX = 50_000;

type Context = Pick<QueryContext, "archive" | "scope" | "changedPathsMax">;

/** The focus for a list of the changes after `from` up to `to`. Undefined if the whole scope has to be loaded. */
export async function focusOnChanges(context: Context, from: Zxid, to: Zxid): Promise<Focus | undefined> {
  const changed = await changedIn(context, from, to);
  // A list shows nothing of a znode's children.
  return changed && withQuotaUsage(context.scope, focusOn(context.scope, { ...changed, isDataOnly: true }));
}

/** The same for an undo, which compares with the present, and so needs the later changes too. */
export async function focusOnUndo(context: Context, from: Zxid): Promise<Focus | undefined> {
  const changed = await changedIn(context, from, context.archive.present);
  return changed && withQuotaUsage(context.scope, focusOn(context.scope, changed));
}

/** The same for a comparison of states. The configuration and the usage of quotas also change without a txn. */
export async function focusOnDifferences(context: Context, a: Zxid, b: Zxid): Promise<Focus | undefined> {
  const { archive, scope } = context;
  const hasQuotas = isInScope(scope, QUOTA_PATH);
  if (scope.path.startsWith(QUOTA_PATH) || (hasQuotas && scope.path !== "/")) return undefined;
  const changed = await changedIn(context, Math.min(a, b) as Zxid, Math.max(a, b) as Zxid);
  if (changed === undefined) return undefined;
  const paths = [...changed.paths, CONFIG_PATH];
  const focusWith = (more: readonly string[], areSubtrees = false): Focus =>
    focusOn(scope, { paths: new Set([...paths, ...more]), areSubtrees, isDataOnly: !areSubtrees });
  const plain = focusWith([]);
  if (!hasQuotas) return plain;
  if (plain.visits(QUOTA_PATH)) return undefined;
  // The usual result is this focus, so the query need not read the snapshot a second time.
  const { ancestors, tops } = plain.held.selection!;
  const candidates = [...ancestors, ...tops].filter((path) => path !== "/" && !isTooDeep(limitsOf(path)));
  const probe = focusWith(candidates.map(limitsOf));
  const { tree } = await replayAt(archive, probe.held, a, a);
  const limited = candidates.filter((path) => tree.aclOf(limitsOf(path)) !== null);
  return limited.length === 0
    ? probe
    : focusWith([...limited, ...limited.map((path) => QUOTA_PATH + path)], true);
}

function limitsOf(path: string): string {
  return `${QUOTA_PATH}${path}/zookeeper_limits`;
}

/**
 * The zxid that more than `count` of the newest changes up to `to` follow, or "all" if there are no more than that.
 * It counts the changes that a viewer may not see too. Undefined if the log does not tell.
 */
export async function startOfNewest(
  context: Context,
  from: Zxid,
  to: Zxid,
  count: number,
): Promise<Zxid | "all" | undefined> {
  const txns = new Fifo<{ readonly zxid: Zxid; readonly changes: number }>();
  let total = 0;
  const isComplete = await visitTxns(context, from, to, (zxid, paths) => {
    txns.push({ zxid, changes: paths.length });
    for (total += paths.length; total - txns.peek()!.changes > count;) total -= txns.shift()!.changes;
    return true;
  });
  if (!isComplete) return undefined;
  return total > count ? ((txns.peek()!.zxid - 1) as Zxid) : "all";
}

async function changedIn(context: Context, from: Zxid, to: Zxid): Promise<Changed | undefined> {
  const paths = new Set<string>();
  let isDataOnly = true;
  const isComplete = await visitTxns(context, from, to, (_, changed, setsData) => {
    for (const path of changed) paths.add(path);
    isDataOnly &&= setsData;
    return paths.size <= context.changedPathsMax;
  });
  return isComplete ? { paths, areSubtrees: false, isDataOnly } : undefined;
}

/**
 * Calls `visit` for each txn that changes the scope, as long as it returns true. Resolves with whether it has seen all
 * changes. A scope of limited depth is small, so it is not worth this pass over the log.
 */
async function visitTxns(
  { archive, scope, changedPathsMax }: Context,
  from: Zxid,
  to: Zxid,
  visit: (zxid: Zxid, paths: readonly string[], setsOnlyData: boolean) => boolean,
): Promise<boolean> {
  if (scope.depth !== Infinity || changedPathsMax === 0) return false;
  try {
    for await (const records of archive.records(
      await completeSpan(archive, from, to),
      from,
      keysOfScope(scope),
    )) {
      for (const record of records) {
        const { body } = txnIn(record);
        const paths = listedPaths(body)?.filter((path) => isInScope(scope, path));
        if (paths === undefined || (paths.length > 0 && !visit(record.zxid, paths, setsOnlyData(body))))
          return false;
      }
    }
    return true;
  } catch (error) {
    // The query itself meets the gap or the damage again, and reports it.
    if (error instanceof HistoryUnavailableError) return false;
    throw error;
  }
}
