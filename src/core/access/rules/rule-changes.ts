import type { MachineEvent } from "../../machine-event.ts";
import type { RuleSet } from "./rule-set.ts";

/** The events that tell the log how the stored rules have changed. */
export function* ruleChanges(before: RuleSet | undefined, after: RuleSet): Iterable<MachineEvent> {
  for (const [change, set, other] of [
    ["ended", before, after],
    ["added", after, before],
  ] as const) {
    const known = new Set(other?.rules.map(({ key }) => key));
    for (const { id, key, text, znode, isReportOnly } of set?.rules ?? []) {
      const detail = isReportOnly ? `${text} (report-only)` : text;
      if (znode !== undefined && !known.has(key))
        yield { kind: "ruleChanged", change, id, detail, by: znode.stored?.by };
    }
  }
  for (const { id, problem = "" } of after.damaged) {
    if (!before?.damaged.some((znode) => znode.id === id))
      yield { kind: "ruleChanged", change: "damaged", id, detail: problem, by: undefined };
  }
}
