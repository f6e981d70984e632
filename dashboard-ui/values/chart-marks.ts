import type { EnsembleEvent } from "../../src/monitor/types.ts";

/** An event that the charts draw as a vertical line. */
export interface ChartMark {
  readonly kind: "election" | "restart";
  readonly time: number;
  readonly member: string;
}

/** The elections, by their winners, and the starts of servers since a time. Newest first. */
export function chartMarks(events: readonly EnsembleEvent[], since: number): ChartMark[] {
  return events.flatMap(({ kind, role, time, member }): ChartMark[] => {
    if (time < since || role === undefined) return [];
    if (kind === "start") return [{ kind: "restart", time, member }];
    return role === "leader" ? [{ kind: "election", time, member }] : [];
  });
}
