import { childOf } from "../protocol/path.ts";
import { JOB_RECORD, JOB_ZNODES, type JobRecord, type JobRun } from "../recipes/scheduling/job-store.ts";
import { parseStored } from "../recipes/shared/stored-json.ts";
import { fieldsOf, hasAny, numberOf, type Recogniser } from "./recogniser.ts";
import type { Source, Znode } from "./source.ts";
import type { LastRun, Problem } from "./types.ts";

const PARTS: readonly string[] = Object.values(JOB_ZNODES);

/** A `ScheduledJob`, which `CronCoordinator` and `menagerie once` use too. */
export const scheduledJob: Recogniser = async (source, place) => {
  if (!hasAny(place, [JOB_ZNODES.record])) return undefined;
  const { path } = place.znode;
  const parts = await source.parts(place, PARTS);
  const stored = parts.get(JOB_ZNODES.record);
  const record = await readRecord(source, stored);
  // The record is empty until the first claim.
  if (record === undefined && stored !== undefined && stored.bytes > 0) return undefined;
  const lastRun = record === undefined ? null : await readLastRun(source, path, stored!, record);
  const skip = fieldsOf<JobRun>(await source.dataOf(parts.get(JOB_ZNODES.skip)));
  return {
    own: PARTS,
    application: {
      kind: "job",
      path,
      problems: problemsOf(lastRun),
      warnings: [],
      isComplete: !source.hasGaps,
      lastRun,
      lastOverlapMs: numberOf(skip.dueMs),
    },
    rows: async () => ({}),
  };
};

async function readRecord(source: Source, znode: Znode | undefined): Promise<JobRecord | undefined> {
  return parseStored(JOB_RECORD, await source.dataOf(znode));
}

async function readLastRun(
  source: Source,
  path: string,
  stored: Znode,
  { id, run }: JobRecord,
): Promise<LastRun | null> {
  if (run === undefined) return null;
  const lastRun: LastRun = {
    outcome: run.outcome,
    dueMs: run.dueMs,
    startedAtMs: numberOf(run.startedAtMs) ?? run.dueMs,
    endedAtMs: numberOf(run.endedAtMs),
    identifier: run.identifier,
    error: typeof run.error === "string" ? run.error : null,
    session: null,
  };
  if (run.outcome !== "running") return lastRun;
  const lock = await source.znode(childOf(path, JOB_ZNODES.lock));
  if (lock !== undefined || source.hasGaps) return { ...lastRun, session: lock?.owner ?? null };
  // A run that has ended since the first read has no lock either, so only an unchanged record shows a loss.
  const current = await readRecord(source, stored);
  if (current === undefined) return null;
  if (current.id === id && current.run?.outcome === "running") return { ...lastRun, outcome: "lost" };
  return readLastRun(source, path, stored, current);
}

function problemsOf(run: LastRun | null): Problem[] {
  if (run?.outcome === "lost")
    return [
      { code: "failed-run", message: "The last run was lost: its session ended before it stored a result" },
    ];
  if (run?.outcome !== "failed") return [];
  return [{ code: "failed-run", message: `The last run failed${run.error ? `: ${run.error}` : ""}` }];
}
