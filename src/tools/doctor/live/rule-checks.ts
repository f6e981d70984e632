import { membersWithoutRules, ruleCountOf } from "../../../monitor/rule-coverage.ts";
import { releaseOf } from "../../../monitor/server-state.ts";
import type { Check } from "../check.ts";
import type { ServerFacts } from "./server-checks.ts";

/** The checks of the ensemble's rules. */
export const RULE_CHECKS: readonly Check<readonly ServerFacts[]>[] = [
  {
    id: "rules-not-enforced",
    level: "warning",
    when: "The ensemble has rules, and an Apache or older member.",
    meaning: "A client evades limits, blocks and restrictions by connecting to that member.",
    fix: "Upgrade or migrate the member, or keep clients away from it.",
    find: (servers) =>
      ruleCountOf(servers) > 0 &&
      membersWithoutRules(servers).map((server) => `${server.name} (${releaseOf(server)}) enforces no rule.`),
  },
  {
    id: "rule-damaged",
    level: "warning",
    when: "A member cannot read a stored rule.",
    meaning: "The rule has no effect there. It is damaged, or a newer release has written it.",
    fix: "Find it with menagerie rule list, remove it, and add it again.",
    find: (servers) =>
      servers.map(
        ({ name, numbers: { rule_damaged_count: count = 0 } }) =>
          count > 0 && `Rules that ${name} cannot read: ${count}.`,
      ),
  },
];
