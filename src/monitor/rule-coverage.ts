import { isServing } from "./health-rules.ts";
import { isApache } from "./server-state.ts";
import type { MemberStatus } from "./types.ts";

/** How many rules the ensemble has, according to the members that know rules. */
export function ruleCountOf(members: readonly MemberStatus[]): number {
  return Math.max(0, ...members.filter(isServing).map(({ numbers }) => numbers.rule_count ?? 0));
}

/** The serving members that would not enforce a rule: Apache's, and ours that report their metrics without any on rules. */
export function membersWithoutRules<Member extends MemberStatus>(members: readonly Member[]): Member[] {
  return members.filter(
    (member) =>
      isServing(member) &&
      !("rule_count" in member.numbers) &&
      (isApache(member) || "watch_count" in member.numbers),
  );
}

export const COVERAGE_FIX = "Migrate the member, or keep clients away from it.";

/** The warning about one member that enforces no rule. */
export function coverageWarning(name: string): string {
  return `${name} is an Apache server. It enforces no rule, so its clients can evade them. ${COVERAGE_FIX}`;
}
