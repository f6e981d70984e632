import { counted } from "../../base/text.ts";
import { trailingSequence } from "../../protocol/counter-marker.ts";
import type { StepLine } from "../../protocol/history.ts";
import { listed } from "../action-error.ts";

/**
 * Warns of what a plan does to queues, in sentences without a full stop.
 * @param isWholePeriod whether it reverts everything in a period, and so also the work of the queues' workers
 */
export function notesAboutJobs(steps: readonly StepLine[], isWholePeriod: boolean): string[] {
  const jobs = (op: StepLine["op"]): string[] =>
    steps.flatMap(({ path, ...step }) =>
      step.op === op && trailingSequence(path) !== undefined ? path : [],
    );
  const [deleted, created] = [jobs("delete"), isWholePeriod ? jobs("create") : []];
  const notes: string[] = [];
  if (deleted.length > 0)
    notes.push(
      `The plan deletes ${counted(deleted.length, "sequential znode")}, which may be waiting jobs: ${listed(deleted)}. To keep them, name a narrower path`,
    );
  if (created.length > 0)
    notes.push(
      `The plan restores ${counted(created.length, "sequential znode")}: ${listed(created)}. A finished job would run again`,
    );
  return notes;
}
