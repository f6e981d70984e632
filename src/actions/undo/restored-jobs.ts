import { createHash } from "node:crypto";
import { trailingSequence } from "../../protocol/counter-marker.ts";
import type { HistoricalZnodeJson } from "../../protocol/history.ts";
import { parentOf } from "../../protocol/path.ts";
import { isWithin } from "../inspect.ts";
import { type Deletion, zxidBefore } from "./deletions.ts";
import type { SendQuery } from "./last-deletion.ts";

/**
 * Sets `hasRestoredJobs` on the deletions whose undo would run a job for the second time. A recreated queue gives the old
 * names to new jobs, so a job counts as restored only if it has returned with the same data.
 *
 * @param mayHaveReturned whether a path may have been created again. Without such a job, no query is sent.
 */
export async function markRestoredJobs(
  sendQuery: SendQuery,
  deletions: readonly Deletion[],
  mayHaveReturned: (path: string) => boolean,
): Promise<void> {
  const byDelete = new Map<string, Deletion>();
  let top: string | undefined;
  let firstZxid = Number.POSITIVE_INFINITY;
  for (const deletion of deletions)
    for (const [path, zxid] of deletion.paths) {
      if (trailingSequence(path) === undefined || !mayHaveReturned(path)) continue;
      byDelete.set(`${zxid} ${path}`, deletion);
      firstZxid = Math.min(firstZxid, zxid);
      for (top ??= path; !isWithin(path, top);) top = parentOf(top)!;
    }
  if (top === undefined) return;
  /** The last deletion of each job, by its path and data. */
  const deleted = new Map<string, Deletion>();
  /** The same for the jobs that exist again, by path. A worker may change a job's data before it deletes it. */
  const returned = new Map<string, Deletion | undefined>();
  const from = zxidBefore({ zxid: firstZxid });
  for await (const line of sendQuery({ queryType: "changes", path: top, depth: -1, from })) {
    if (line.type !== "change" || trailingSequence(line.path) === undefined) continue;
    const { path, kind, zxid, before, after } = line;
    const key = `${digestOf(before ?? after)} ${path}`;
    if (kind === "create" && deleted.has(key)) returned.set(path, deleted.get(key));
    if (kind !== "delete") continue;
    const deletion = byDelete.get(`${Number(zxid)} ${path}`);
    const earlier = returned.get(path) ?? deleted.get(key);
    returned.delete(path);
    if (earlier !== undefined) earlier.hasRestoredJobs = true;
    // If the same recursive delete was made twice, its jobs have not run.
    if (earlier !== undefined && deletion?.isJobs) deletion.hasRestoredJobs = true;
    if (deletion !== undefined) deleted.set(key, deletion);
  }
}

function digestOf(znode: HistoricalZnodeJson | null): string {
  const data = znode === null || "data" in znode ? znode?.data : znode.dataBase64;
  return createHash("sha256")
    .update(data ?? "")
    .digest("base64");
}
