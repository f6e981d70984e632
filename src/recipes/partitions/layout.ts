/**
 * The znodes of a group of partition workers:
 *
 * - `workers/<hash>`: a container with one list of partitions, as a JSON array.
 * - `workers/<hash>/<id>`: the {@link WorkerStatus} of a worker with that list. Ephemeral, and written by the worker.
 * - `assignments/<id>`: its {@link Assignment}. Ephemeral too, so it ends with the worker, but written by the planner.
 * - `planner/`: the election of the worker that writes the assignments.
 * - `owners/<partition>`: the lock of a partition. Only these decide who may run a handler.
 */
import { boolean, integer, listOf, parts, type Schema, string } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import type { Lifecycle } from "../shared/lifecycle.ts";
import type { PartitionProblem } from "./partition-error.ts";

/** How long a worker or the planner may take to answer a probe. */
export const ANSWER_TIMEOUT_MS = 2000;
/** How long a worker that joins or leaves waits for a plan before it probes the planner. */
export const PLAN_WAIT_MS = 500;

export type PartitionPaths = Readonly<
  Record<"root" | "workers" | "assignments" | "planner" | "owners", string>
>;

export function partitionPaths(root: string): PartitionPaths {
  return {
    root,
    workers: childOf(root, "workers"),
    assignments: childOf(root, "assignments"),
    planner: childOf(root, "planner"),
    owners: childOf(root, "owners"),
  };
}

/** A problem as it is stored. */
export interface Notice<Problem = PartitionProblem> {
  readonly problem: Problem;
  readonly message: string;
}

export type HandlerNotice = Notice<"handler-failed" | "handler-stuck" | "handler-returned">;

export interface WorkerStatus {
  readonly identifier: string;
  /** False for the default identifier, which changes with each restart. */
  readonly isNamed: boolean;
  readonly host: string;
  /** Whether the worker is closing, and only waits for successors. */
  readonly isLeaving?: boolean | undefined;
  /** The last probe that the worker has seen. */
  readonly answered: number;
  /** How often all its handlers have failed since one last worked. Absent for 0. */
  readonly failedRounds?: number | undefined;
  /** Some of its handlers' current problems, for the dashboard. */
  readonly notices: readonly Notice<string>[];
}

export interface Assignment {
  readonly partitions: readonly string[];
  /** The planner raises this to learn whether the worker is alive. The answer to the first probe admits a worker. */
  readonly probe: number;
  /** How many of the last `partitions` came with the latest probe. They are taken back if it is not answered. */
  readonly offered?: number | undefined;
  /** The length of the worker's probation while that lasts, so that the next planner knows of its restart loop. */
  readonly probationMs?: number | undefined;
  /**
   * The length of the worker's latest quarantine, until one of its handlers works again. It is not among the `notices`,
   * because those go to `onError`.
   */
  readonly quarantineMs?: number | undefined;
  readonly notices: readonly Notice[];
}

export const NO_ASSIGNMENT: Assignment = { partitions: [], probe: 0, notices: [] };

const notices = listOf(
  parts({ problem: string.required(), message: string.required() }),
  "notices",
) as Schema<readonly Notice[]>;

export const PARTITION_LIST: Schema<readonly string[]> = listOf(string, "names");

export const WORKER_STATUS: Schema<WorkerStatus> = parts({
  identifier: string.required(),
  isNamed: boolean.required(),
  host: string.required(),
  isLeaving: boolean,
  answered: integer().required(),
  failedRounds: integer({ from: 0 }),
  notices: notices.required(),
});

export const ASSIGNMENT: Schema<Assignment> = parts({
  partitions: PARTITION_LIST.required(),
  probe: integer().required(),
  offered: integer({ from: 0 }),
  probationMs: integer({ from: 0 }),
  quarantineMs: integer({ from: 0 }),
  notices: notices.required(),
});

/** What the parts of one worker share. */
export interface WorkerContext {
  readonly client: Client;
  readonly paths: PartitionPaths;
  readonly lifecycle: Lifecycle;
}

export function newNotices(before: Assignment, after: Assignment): Notice[] {
  return after.notices.filter(({ problem }) => !before.notices.some((old) => old.problem === problem));
}
