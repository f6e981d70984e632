import { checkNoLoss } from "./no-loss.ts";
import { checkNoWorse } from "./no-worse.ts";
import type { RecoveryObservations, RuleViolation } from "./observations.ts";
import { checkRepairWhenPossible } from "./repair-when-possible.ts";

/** The recovery checkers by name. Each checks one phase of a case. */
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
export function findFailures(observations: RecoveryObservations): RuleFailure[] {
  return Object.entries(RULES).flatMap(([rule, check]) => {
    for (const index of observations.phases.keys()) {
      const violation = check(observations, index);
      if (violation !== undefined) return [{ rule, phase: index + 1, ...violation }];
    }
    return [];
  });
}
