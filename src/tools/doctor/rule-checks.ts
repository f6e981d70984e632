import { type ConnectOptions, connect, ZooKeeperError } from "../../client/index.ts";
import { type Check, type Examination, runChecks } from "../../monitor/health/check.ts";
import { ruleCountOf } from "../../monitor/rule-coverage.ts";
import type { MemberStatus } from "../../monitor/types.ts";
import { authoritiesText, type RuleAuthorities, ruleAuthoritiesOf } from "../../protocol/rule-authorities.ts";

const DEADLINE_MS = 5000;

/** The checks of who stands above the rules. */
export const RULE_CHECKS: readonly Check<RuleAuthorities>[] = [
  {
    id: "rule-exemptions",
    level: "advice",
    when: "The ensemble has rules.",
    meaning:
      "No rule applies to a login with all permissions on /, and whoever may change that ACL can remove the rules.",
    fix: "If an application or an address is listed, take its admin permission on / away with menagerie acl set.",
    find: authoritiesText,
  },
];

/** Reads the ACL of `/` if there are rules. That needs a session, so the monitors do not poll it. */
export async function examineRules(
  servers: readonly MemberStatus[],
  optionsOf: () => ConnectOptions,
): Promise<Examination> {
  const server = servers.find((each) => ruleCountOf([each]) > 0);
  if (server === undefined) return { findings: [], gaps: [] };
  try {
    const client = await connect(server.address, {
      ...optionsOf(),
      connectDeadlineMs: DEADLINE_MS,
      requestDeadlineMs: DEADLINE_MS,
    });
    const { acl } = await client.getAcl("/").finally(() => client.close());
    return { findings: runChecks(RULE_CHECKS, ruleAuthoritiesOf(acl)), gaps: [] };
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    return {
      findings: [],
      gaps: [
        "Who is exempt from the rules: the ACL of / cannot be read. Run menagerie rule list as an administrator.",
      ],
    };
  }
}
