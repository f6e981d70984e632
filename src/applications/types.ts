// What the reader returns. The dashboard's pages use this file too, so it must not depend on Node.js.
// Times are milliseconds since 1970. Sessions are hexadecimal, with `0x`.

/** A recorded fact that needs an operator. */
export interface Problem {
  readonly code:
    | "dead-letters"
    | "full-quota"
    | "failed-run"
    | "no-workers"
    | "unowned-partitions"
    | "failing-handler"
    | "no-instances";
  readonly message: string;
}

interface Found {
  readonly path: string;
  readonly problems: readonly Problem[];
  /** What is worth a look but is no problem, such as an age beyond its threshold. */
  readonly warnings: readonly string[];
  /** False if some of its znodes could not be read, so that its numbers may be too low. */
  readonly isComplete: boolean;
}

export interface QueuePause {
  /** As that client has named itself. */
  readonly pausedBy: string;
  readonly pausedAtMs: number;
}

/** What a pause or a resume has done. */
export interface PauseChange {
  /** False if the queue was in that state already. */
  readonly hasChanged: boolean;
  readonly paused: QueuePause | null;
}

/** One job of a worker queue. One that has left the queue has only its id and state. */
export interface JobRow {
  readonly id: string;
  readonly state: "waiting" | "delayed" | "running" | "retrying" | "dead" | "cancelled" | "finished";
  readonly attempts?: number;
  readonly dueAtMs?: number | undefined;
  /** The session that runs it. */
  readonly worker?: string | undefined;
  readonly error?: string | undefined;
  readonly bytes?: number;
  /** Its data if that is UTF-8, and otherwise `dataBase64`. */
  readonly data?: string | undefined;
  readonly dataBase64?: string | undefined;
}

export interface JobRows {
  readonly jobs: readonly JobRow[];
  /** The id after which the next page begins. */
  readonly next: string | null;
}

export interface QueueApplication extends Found {
  readonly kind: "queue";
  /** Whether it has the layout of a `WorkerQueue`. */
  readonly isPausable: boolean;
  readonly paused: QueuePause | null;
  /** The jobs that a consumer is working on. */
  readonly taken: number;
  /** The jobs that are due and not taken, including those that wait for a retry. */
  readonly waiting: number;
  readonly retrying: number;
  readonly delayed: number;
  readonly deadLetters: number;
  /** When the oldest waiting job was added, or became due. */
  readonly oldestWaitingSinceMs: number | null;
  /** When the job that has been taken for longest was locked. */
  readonly oldestTakenSinceMs: number | null;
}

export interface GroupApplication extends Found {
  readonly kind: "partitions";
  readonly workers: number;
  /** The workers with a handler that fails, or ignores its aborted signal. */
  readonly failingWorkers: number;
  readonly partitions: number;
  readonly unowned: number;
}

export interface LastRun {
  /** A `RunOutcome`, unless a later release has written it. */
  readonly outcome: string;
  readonly dueMs: number;
  readonly startedAtMs: number;
  readonly endedAtMs: number | null;
  readonly identifier: string;
  readonly error: string | null;
  /** Set while it runs. */
  readonly session: string | null;
}

export interface JobApplication extends Found {
  readonly kind: "job";
  readonly lastRun: LastRun | null;
  /** The last due time that was skipped because a run had not ended. */
  readonly lastOverlapMs: number | null;
  /** Whether the run that caused that skip is still running. */
  readonly isOverrunning: boolean;
}

export interface ServiceApplication extends Found {
  readonly kind: "service";
  readonly instances: number;
  readonly disabled: number;
}

export type Application = QueueApplication | GroupApplication | JobApplication | ServiceApplication;

/** A number of znodes, and the first of their paths. */
export interface Omitted {
  readonly count: number;
  readonly paths: readonly string[];
}

/** What a reading has left out. */
export interface Coverage {
  readonly isComplete: boolean;
  /** The znodes that the user may not read. */
  readonly denied: Omitted;
  /** The znodes whose children were left out because of a limit. */
  readonly cutShort: Omitted;
  /** The znodes that were read. Ten listed names count as one. */
  readonly cost: number;
}

/** The applications that a search has found since its previous step. Only the last step has the coverage. */
export interface SearchStep {
  readonly applications: readonly Application[];
  readonly coverage?: Coverage;
}

export interface QueuedJob {
  readonly path: string;
  /** `failed` and `interrupted` jobs wait for a retry. */
  readonly state: "taken" | "failed" | "interrupted" | "waiting" | "delayed";
  /** How many attempts have started. */
  readonly attempts: number;
  readonly addedAtMs: number;
  readonly dueMs: number | null;
  readonly lockedAtMs: number | null;
  /** Whether it has been taken for longer than its threshold. */
  readonly isStuck: boolean;
  /** The session that has locked it. */
  readonly session: string | null;
  /** The start of its data, unless that is binary or large. */
  readonly preview: string | null;
}

export interface GroupWorker {
  readonly path: string;
  readonly identifier: string;
  readonly state: "working" | "waiting" | "leaving" | "quarantined";
  readonly partitions: number | null;
  readonly session: string | null;
  readonly failures: readonly string[];
  readonly warnings: readonly string[];
}

export interface GroupPartition {
  readonly name: string;
  readonly isFailing: boolean;
  readonly owner: {
    readonly path: string;
    readonly session: string | null;
    readonly fencingToken: number;
    readonly sinceMs: number;
  } | null;
}

export interface Instance {
  readonly path: string;
  readonly address: string;
  readonly isEnabled: boolean;
  readonly session: string | null;
  readonly sinceMs: number;
}

/** The rows of an application's tables. Those that its kind does not have are absent. */
export interface Rows {
  readonly jobs?: readonly QueuedJob[];
  readonly workers?: readonly GroupWorker[];
  readonly partitions?: readonly GroupPartition[];
  readonly instances?: readonly Instance[];
}

export interface ApplicationDetail extends Rows {
  readonly application: Application;
}

/** The applications at one znode with the rows of their tables, and those at its children without. */
export interface ApplicationsAt {
  readonly details: readonly ApplicationDetail[];
  readonly below: readonly Application[];
  readonly coverage: Coverage;
}

export interface DeadLetterRow {
  readonly id: string;
  readonly path: string;
  readonly failedAtMs: number;
  readonly attempts: number;
  readonly error: string;
  readonly bytes: number;
  /** Data that is UTF-8. Neither this nor `dataBase64` is set for data that is too large or may not be read. */
  readonly data?: string;
  readonly dataBase64?: string;
}

export const DEAD_LETTER_ORDERS = ["failed", "id", "error", "attempts"] as const;

export interface DeadLetterPage {
  readonly total: number;
  /** The number of this page, from 1. */
  readonly page: number;
  readonly pages: number;
  readonly letters: readonly DeadLetterRow[];
  readonly coverage: Coverage;
}

/** How many dead letters a repair has handled, and how many were gone already. */
export interface RepairCounts {
  done: number;
  missing: number;
}
