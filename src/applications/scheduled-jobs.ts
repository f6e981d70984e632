import { ageText } from "../base/age-text.ts";
import { wallMs } from "../base/real-time.ts";
import { childOf } from "../protocol/path.ts";
import { JOB_RECORD, JOB_ZNODES, type JobRecord, type JobRun } from "../recipes/scheduling/job-store.ts";
import { parseStored } from "../recipes/shared/stored-json.ts";
import { fieldsOf, hasAny, numberOf, type Recogniser } from "./recogniser.ts";
import type { Source, Znode } from "./source.ts";
import { thresholdMs } from "./thresholds.ts";
import type { LastRun, Problem } from "./types.ts";

const HOUR_MS = 3_600_000;
const PARTS: readonly string[] = Object.values(JOB_ZNODES);

/** The last run, with the record that it was read from, and with its lock while it runs. */
interface Latest {
  readonly run: LastRun;
  readonly record: JobRecord;
  readonly lock?: Znode | undefined;
}

/** A `ScheduledJob`, which `CronCoordinator` and `menagerie once` use too. */
export const scheduledJob: Recogniser = async (source, place, thresholds) => {
  if (!hasAny(place, [JOB_ZNODES.record])) return undefined;
  const { path } = place.znode;
  const parts = await source.parts(place, PARTS);
  const stored = parts.get(JOB_ZNODES.record);
  const record = await readRecord(source, stored);
  // The record is empty until the first claim.
  if (record === undefined && stored !== undefined && stored.bytes > 0) return undefined;
  const latest = record && (await readLatest(source, path, stored!, record));
  const lastRun = latest?.run ?? null;
  const skip = parts.get(JOB_ZNODES.skip);
  const lastOverlapMs = numberOf(fieldsOf<JobRun>(await source.dataOf(skip)).dueMs);
  // The zxids exclude an old skip by a fast clock, and the due times exclude an old skip that was stored late.
  const isOverrunning =
    latest?.lock !== undefined &&
    (skip?.mzxid ?? 0) > latest.lock.czxid &&
    (lastOverlapMs ?? 0) > latest.run.dueMs;
  const warnings = isOverrunning ? ["A due time was skipped, because the current run has not ended"] : [];
  if (lastRun !== null && wallMs() - lastRun.startedAtMs >= thresholdMs(thresholds, "lastRun", path))
    warnings.push(`No run has started for ${ageText(wallMs() - lastRun.startedAtMs)}`);
  // Such a run would hide for that long that the job has stopped.
  if (lastRun !== null && lastRun.startedAtMs - wallMs() >= HOUR_MS)
    warnings.push(
      `The last run is dated ${ageText(lastRun.startedAtMs - wallMs())} ahead, so a clock is or was wrong`,
    );
  return {
    own: PARTS,
    application: {
      kind: "job",
      path,
      problems: latest === undefined ? [] : problemsOf(latest),
      warnings,
      isComplete: !source.hasGaps,
      lastRun,
      lastOverlapMs,
      isOverrunning,
    },
    rows: async () => ({}),
  };
};

async function readRecord(source: Source, znode: Znode | undefined): Promise<JobRecord | undefined> {
  return parseStored(JOB_RECORD, await source.dataOf(znode));
}

async function readLatest(
  source: Source,
  path: string,
  stored: Znode,
  record: JobRecord,
): Promise<Latest | undefined> {
  const { id, run } = record;
  if (run === undefined) return undefined;
  const lastRun: LastRun = {
    outcome: run.outcome,
    dueMs: run.dueMs,
    startedAtMs: numberOf(run.startedAtMs) ?? run.dueMs,
    endedAtMs: numberOf(run.endedAtMs),
    identifier: run.identifier,
    error: typeof run.error === "string" ? run.error : null,
    session: null,
  };
  if (run.outcome !== "running") return { run: lastRun, record };
  const lock = await source.znode(childOf(path, JOB_ZNODES.lock));
  if (lock !== undefined || source.hasGaps)
    return { run: { ...lastRun, session: lock?.owner ?? null }, record, lock };
  // A run that has ended since the first read has no lock either, so only an unchanged record shows a loss.
  const current = await readRecord(source, stored);
  if (current === undefined) return undefined;
  if (current.id === id && current.run?.outcome === "running")
    return { run: { ...lastRun, outcome: "lost" }, record };
  return readLatest(source, path, stored, current);
}

/** A failure counts until a later run has ended, or a job that fails slowly would look healthy most of the time. */
function problemsOf({ run, record }: Latest): Problem[] {
  const [which, ended] = run.outcome === "running" ? ["previous", previousOf(record)] : ["last", run];
  if (ended?.outcome === "lost")
    return [
      {
        code: "failed-run",
        message: `The ${which} run was lost: its session ended before it stored a result`,
      },
    ];
  if (ended?.outcome !== "failed") return [];
  const reason = typeof ended.error === "string" && ended.error !== "" ? `: ${ended.error}` : "";
  return [{ code: "failed-run", message: `The ${which} run failed${reason}` }];
}

/** Version 0.7.0 records only whether the previous run on the same machine has failed. */
function previousOf({ previous, failing, machine }: JobRecord): JobRecord["previous"] {
  return previous ?? (failing?.some((each) => each === machine) ? { outcome: "failed" } : undefined);
}
