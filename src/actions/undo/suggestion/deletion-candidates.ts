import { trailingSequence } from "../../../protocol/counter-marker.ts";
import { jobOf } from "../deletions.ts";
import type { SubtreeChange } from "./deletion-start.ts";

/** What one session has deleted below a root. */
export interface Candidate {
  /** Oldest first. */
  readonly deletions: readonly SubtreeChange[];
  /** It has removed sequential znodes, each in a txn of its own. The log does not tell finished jobs from a mistake. */
  readonly mayBeFinishedJobs: boolean;
}

/** Groups the deletions among `changes` by session. */
export function candidatesOf(root: string, changes: readonly SubtreeChange[]): Candidate[] {
  const bySession = new Map<string, SubtreeChange[]>();
  for (const change of changes) {
    if (change.kind !== "delete") continue;
    if (!bySession.has(change.session)) bySession.set(change.session, []);
    bySession.get(change.session)!.push(change);
  }
  return [...bySession.values()].map((deletions) => ({
    deletions,
    mayBeFinishedJobs:
      deletions.some(({ path }) => trailingSequence(path) !== undefined) &&
      deletions.every(({ path, zxid }, at) => {
        const job = jobOf(root, path);
        const previous = deletions[at - 1];
        return job !== undefined && (previous?.zxid !== zxid || jobOf(root, previous.path) === job);
      }),
  }));
}
