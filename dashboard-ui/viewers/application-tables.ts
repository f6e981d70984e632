import { APPLICATION_LIMITS } from "../../src/applications/limits.ts";
import type {
  Application,
  ApplicationDetail,
  GroupApplication,
  GroupPartition,
  GroupWorker,
  Instance,
  JobApplication,
  QueueApplication,
  QueuedJob,
  ServiceApplication,
} from "../../src/applications/types.ts";
import {
  activityOf,
  findingsOf,
  KIND_NAMES,
  NO_OWNERS,
  pauseText,
  problemsFirst,
  stateOf,
} from "../../src/applications/wording.ts";
import { textStart } from "../../src/base/shortened.ts";
import { count, dateAndTime, duration, plural } from "../values/format.ts";
import { nameOf } from "../values/paths.ts";
import type { Cell, ViewerTable } from "./viewer.ts";

export type TitledTable = ViewerTable & { readonly title: string };

const STATES = {
  Problem: { tone: "bad", order: 0 },
  Unknown: { tone: "warn", order: 1 },
  Warning: { tone: "warn", order: 2 },
  OK: { tone: "good", order: 3 },
} as const;

const OUTCOMES: Readonly<Record<string, Cell>> = {
  running: { text: "Running", tone: "good" },
  succeeded: { text: "Succeeded", tone: "good" },
  failed: { text: "Failed", tone: "bad" },
  ended: { text: "Ended", tone: "plain" },
  lost: { text: "Lost", tone: "bad" },
};

const WORKER_STATES = {
  working: "Working",
  waiting: "Waiting",
  leaving: "Leaving",
  quarantined: "Quarantined",
};
const PREVIEW_LENGTH_MAX = 120;
const { compare } = new Intl.Collator("en", { numeric: true });

/** One row for each application, problems first. */
export function listTable(applications: readonly Application[], summary: string): ViewerTable {
  const nowMs = Date.now();
  return {
    summary,
    columns: ["State", "Application", "Kind", "Problems", "Activity"],
    total: applications.length,
    rows: problemsFirst(applications).map((each): Cell[] => [
      { text: stateOf(each), ...STATES[stateOf(each)] },
      { text: each.path, path: each.path, page: "applications" },
      KIND_NAMES[each.kind],
      findingsOf(each).join(". "),
      activityOf(each, nowMs),
    ]),
  };
}

/** The tables of one application, without its dead letters. */
export function tablesOf({
  application,
  jobs = [],
  workers = [],
  partitions,
  instances = [],
}: ApplicationDetail): TitledTable[] {
  const tables = (): TitledTable[] => {
    switch (application.kind) {
      case "queue":
        return [queueTable(application, jobs)];
      case "partitions":
        return [
          workerTable(workers),
          ...(partitions?.length || workers.length === 0
            ? [partitionTable(application, partitions ?? [])]
            : []),
        ];
      case "job":
        return [jobTable([application])];
      case "service":
        return [instanceTable(application, instances)];
    }
  };
  return application.isComplete ? tables() : tables().map((table) => ({ ...table, empty: "Not readable" }));
}

function queueTable(queue: QueueApplication, jobs: readonly QueuedJob[]): TitledTable {
  const retries = queue.retrying > 0 ? `; ${count(queue.retrying)} waiting for a retry` : "";
  const pause = queue.paused === null ? "" : `; paused ${pauseText(queue.paused, Date.now())}`;
  const rankOf = ({ state }: QueuedJob): number =>
    ["taken", "failed", "interrupted", "waiting", "delayed"].indexOf(state);
  return {
    title: "Queue",
    summary: activityOf(queue, Date.now()) + retries + pause,
    empty: "No jobs",
    columns: ["State", "Item", "Worker", "Added", "Taken"],
    // The numbers and the rows are read one after the other, so they differ in a busy queue.
    total:
      jobs.length < APPLICATION_LIMITS.rowsMax ? jobs.length : queue.taken + queue.waiting + queue.delayed,
    rows: jobs
      .toSorted((a, b) => rankOf(a) - rankOf(b))
      .map((job) => [
        jobState(job),
        { text: shortened(job.preview || nameOf(job.path)), path: job.path },
        { session: job.session },
        { since: job.addedAtMs },
        job.state === "taken" && job.lockedAtMs !== null ? { since: job.lockedAtMs } : "",
      ]),
  };
}

function shortened(text: string): string {
  return text.length > PREVIEW_LENGTH_MAX ? `${textStart(text, PREVIEW_LENGTH_MAX)}…` : text;
}

function jobState({ state, attempts, dueMs, isStuck }: QueuedJob): Cell {
  switch (state) {
    case "taken":
      return attempts > 1
        ? { text: `Taken, attempt ${attempts}`, tone: "warn" }
        : { text: "Taken", tone: isStuck ? "warn" : "good" };
    case "failed":
    case "interrupted":
      return { text: `Attempt ${attempts} ${state}, waits for a retry`, tone: "warn" };
    case "waiting":
      return { text: "Waiting", tone: "plain" };
    case "delayed":
      return { text: `Due in ${duration(dueMs! - Date.now())}`, tone: "plain" };
  }
}

function workerTable(workers: readonly GroupWorker[]): TitledTable {
  return {
    title: "Workers",
    summary: plural(workers.length, "worker"),
    empty: "No workers",
    columns: ["Worker", "State", "Partitions", "Client", "Problems"],
    total: workers.length,
    rows: workers.map(({ path, identifier, state, partitions, session, failures, warnings }) => {
      const notices = [...failures, ...warnings];
      const tone = notices.length > 0 ? "warn" : state === "working" ? "good" : "plain";
      return [
        { text: identifier, path },
        { text: WORKER_STATES[state], tone },
        count(partitions),
        { session },
        notices.join("; "),
      ];
    }),
  };
}

function partitionTable(group: GroupApplication, partitions: readonly GroupPartition[]): TitledTable {
  const rankOf = ({ isFailing, owner }: GroupPartition): number => (isFailing ? 0 : owner === null ? 1 : 2);
  return {
    title: "Partitions",
    summary:
      group.partitions === 0
        ? ""
        : `${plural(group.partitions, "partition")}, ${count(group.unowned)} without an owner`,
    empty: NO_OWNERS,
    columns: ["Partition", "State", "Client", "Fencing token", "Since"],
    total: partitions.length,
    rows: partitions
      .toSorted((a, b) => rankOf(a) - rankOf(b) || compare(a.name, b.name))
      .map(({ name, isFailing, owner }): Cell[] => {
        if (owner === null)
          return [name, { text: isFailing ? "Failing, no owner" : "No owner", tone: "bad" }, "", "", ""];
        return [
          { text: name, path: owner.path },
          isFailing ? { text: "Failing", tone: "bad" } : { text: "Owned", tone: "good" },
          { session: owner.session },
          String(owner.fencingToken),
          { since: owner.sinceMs },
        ];
      }),
  };
}

/** The last run of each job, problems first. */
export function jobTable(jobs: readonly JobApplication[]): TitledTable {
  return {
    title: "Scheduled jobs",
    summary: plural(jobs.length, "job"),
    columns: ["Job", "Last run", "Started", "Due", "Machine", "Took", "Problems"],
    total: jobs.length,
    rows: (problemsFirst(jobs) as JobApplication[]).map(
      ({ path, lastRun: run, lastOverlapMs, isComplete, problems, warnings }): Cell[] => {
        const name = { text: nameOf(path), path };
        if (run === null)
          return [name, { text: isComplete ? "None yet" : "Unknown", tone: "plain" }, "", "", "", "", ""];
        const tookMs = run.endedAtMs === null ? null : run.endedAtMs - run.startedAtMs;
        const isRunning = run.outcome === "running";
        const findings = [...(isRunning ? problems.map(({ message }) => message) : []), ...warnings];
        const outcome = Object.hasOwn(OUTCOMES, run.outcome) ? OUTCOMES[run.outcome]! : run.outcome;
        return [
          name,
          isRunning && findings.length > 0 ? { text: "Running", tone: "warn" } : outcome,
          { since: run.startedAtMs },
          { text: dateAndTime(run.dueMs), order: run.dueMs },
          run.session === null ? run.identifier : { session: run.session },
          { text: duration(tookMs), order: tookMs ?? -1 },
          [run.error, ...findings, lastOverlapMs && `Last overlap: ${dateAndTime(lastOverlapMs)}`]
            .filter(Boolean)
            .join(". "),
        ];
      },
    ),
  };
}

function instanceTable(service: ServiceApplication, instances: readonly Instance[]): TitledTable {
  return {
    title: "Service instances",
    summary: activityOf(service, 0),
    empty: "No instances",
    columns: ["Address", "State", "Client", "Registered"],
    total: service.instances,
    rows: instances.map(({ path, address, isEnabled, session, sinceMs }) => [
      { text: address, path },
      isEnabled ? { text: "Enabled", tone: "good" } : { text: "Disabled", tone: "warn" },
      { session },
      { since: sinceMs },
    ]),
  };
}
