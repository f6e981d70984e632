import { inParallel } from "../../base/concurrency.ts";
import type { Client } from "../../client/index.ts";
import { counterOf } from "../../protocol/counter-marker.ts";
import type { HistoryLine, RangeLine, StepLine } from "../../protocol/history.ts";
import { statOf } from "../sequence-counter.ts";

/** The result of an undo query, collected for the CLI or the dashboard to apply. */
export interface UndoPlan {
  readonly steps: StepLine[];
  /** The old sequence counters of znodes that were deleted, by path. */
  readonly counters: Map<string, number>;
  conflicts: number;
  hasHidden: boolean;
  range?: RangeLine;
}

/** A plan to fill with {@link addToPlan}. */
export function emptyPlan(): UndoPlan {
  return { steps: [], counters: new Map(), conflicts: 0, hasHidden: false };
}

/** Records one line of the result. */
export function addToPlan(plan: UndoPlan, line: HistoryLine): void {
  if (line.type === "step") plan.steps.push(line);
  if (line.type === "conflict") plan.conflicts++;
  if (line.type === "range") plan.range = line;
  plan.hasHidden ||= line.type === "hidden";
  if ("counter" in line) plan.counters.set(line.path, line.counter);
}

/** Keeps only the counters that are lower on the server. */
export async function dropReachedCounters({ steps, counters }: UndoPlan, client: Client): Promise<void> {
  const created = new Set(steps.filter(({ op }) => op === "create").map(({ path }) => path));
  const existing = [...counters].filter(([path]) => !created.has(path));
  await inParallel(existing, async ([path, counter]) => {
    const stat = await statOf(client, path);
    if (stat === null || counterOf(stat) >= counter) counters.delete(path);
  });
}
