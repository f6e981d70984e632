import type { RecoveryHistory, RuleViolation } from "./history.ts";
import { checkNoLoss } from "./no-loss.ts";
import { checkNoWorse } from "./no-worse.ts";
import { checkRepairWhenPossible } from "./repair-when-possible.ts";

/** The recovery checkers by name. Each checks one phase of a history. */
export const RULES = {
  "no-loss": checkNoLoss,
  "no-worse": checkNoWorse,
  "repair-when-possible": checkRepairWhenPossible,
} as const;

export interface RuleFailure extends RuleViolation {
  readonly rule: string;
  /** Counted from 1. */
  readonly phase: number;
}

/** Returns the first violation of each rule. */
export function findFailures(history: RecoveryHistory): RuleFailure[] {
  return Object.entries(RULES).flatMap(([rule, check]) => {
    for (const index of history.phases.keys()) {
      const violation = check(history, index);
      if (violation !== undefined) return [{ rule, phase: index + 1, ...violation }];
    }
    return [];
  });
}
