import { trailingSequence } from "../../protocol/counter-marker.ts";
import { parentOf } from "../../protocol/path.ts";
import { before } from "./deletion-candidates.ts";
import type { SubtreeChange } from "./deletion-start.ts";
import type { SendQuery } from "./last-deletion.ts";

/** Each queue costs a query, which reads a snapshot. */
const QUEUES_MAX = 15;

/**
 * Whether one of these jobs has been restored and then finished, so that another undo would repeat it. Only the first
 * job of each queue is examined, because workers take it first.
 */
export async function hasFinishedRestoredJob(
  sendQuery: SendQuery,
  deletions: Iterable<SubtreeChange>,
): Promise<boolean> {
  const firstJobs = new Map<string | undefined, SubtreeChange>();
  for (const job of deletions) {
    if (trailingSequence(job.path) === undefined) continue;
    const first = firstJobs.get(parentOf(job.path));
    if (first === undefined || job.path < first.path) firstJobs.set(parentOf(job.path), job);
  }
  for (const job of [...firstJobs.values()].slice(0, QUEUES_MAX))
    if (await wasDeletedAgain(sendQuery, job)) return true;
  return false;
}

/** A recreated queue gives the old names to new jobs, so the data has to match too. */
async function wasDeletedAgain(sendQuery: SendQuery, job: SubtreeChange): Promise<boolean> {
  let deletedData: string | null | undefined;
  for await (const line of sendQuery({ queryType: "changes", path: job.path, from: before(job) })) {
    if (line.type !== "change" || line.kind !== "delete" || line.before === null) continue;
    const data = "data" in line.before ? line.before.data : line.before.dataBase64;
    if (deletedData === undefined) deletedData = data;
    else if (data === deletedData) return true;
  }
  return false;
}
