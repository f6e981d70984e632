import { ageText } from "../base/age-text.ts";
import { wallMs } from "../base/real-time.ts";
import { QUEUE_ZNODES } from "../recipes/queues/worker-layout.ts";
import type { Recognised } from "./recogniser.ts";
import type { CoveringQuota, Source, Znode } from "./source.ts";
import type { QueueApplication } from "./types.ts";

/** Several times the longest pause of a worker that has lost a race for a job. */
const OBSERVATION_MS = 2000;

/** What shows whether a queue's consumers take its jobs. */
export interface Backlog {
  /** When the oldest job without a lock became due. */
  readonly sinceMs: number | null;
  readonly limitMs: number;
  /** A full quota that covers the locks. Then no job has to wait for `limitMs` first. */
  readonly lockQuota: CoveringQuota | undefined;
  /** The parents of its items and of their locks, as they were before the jobs were read. */
  readonly items: readonly Znode[];
  readonly locks: readonly Znode[];
}

/** The child version counts creations and deletions. The version of `entries` counts those that only reserved an id. */
export function removalsOf({ name, version, cversion, children }: Znode): number {
  return (cversion - children) / 2 - (name === QUEUE_ZNODES.items ? version : 0);
}

/**
 * Warns of a queue whose jobs wait while none is taken. A busy worker has no job between two claims, and a Stat does not
 * tell when a child was last deleted, so the queue must also stand still until a second reading. A full quota is
 * given as the cause only if the server says that it enforces quotas.
 */
export function stallCheck(
  source: Source,
  queue: QueueApplication,
  { sinceMs, limitMs, lockQuota, items, locks }: Backlog,
): Recognised["recheck"] {
  if (sinceMs === null || queue.taken > 0 || queue.paused !== null || !queue.isComplete) return undefined;
  if (lockQuota === undefined && wallMs() - sinceMs < limitMs) return undefined;
  const isUnchanged = async (before: Znode, countOf: (znode: Znode) => number): Promise<boolean> => {
    const after = await source.znode(before.path);
    return after !== undefined && countOf(after) === countOf(before);
  };
  return {
    afterMs: Math.min(OBSERVATION_MS, limitMs),
    async read() {
      const unchanged = await Promise.all([
        ...items.map((parent) => isUnchanged(parent, removalsOf)),
        ...locks.map((parent) => isUnchanged(parent, ({ cversion }) => cversion)),
      ]);
      if (unchanged.includes(false)) return queue;
      if (lockQuota?.isEnforced) {
        const message = `${lockQuota.text}, so no job can start until it is raised`;
        const warnings = queue.warnings.filter((text) => text !== lockQuota.text);
        return { ...queue, problems: [{ code: "full-quota", message }, ...queue.problems], warnings };
      }
      const warning = `No job is being taken, although one has been due for ${ageText(wallMs() - sinceMs)}`;
      return { ...queue, warnings: [warning, ...queue.warnings] };
    },
  };
}
