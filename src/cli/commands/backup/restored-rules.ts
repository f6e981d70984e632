import { keepRules } from "../../../backup/keep-rules.ts";
import type { Database } from "../../../core/tree/database.ts";
import { Int64 } from "../../../protocol/int64.ts";
import { ROOT_PATH } from "../../../protocol/path.ts";
import { authoritiesText, ruleAuthoritiesOf } from "../../../protocol/rule-authorities.ts";
import { printable } from "../../../tools/printable.ts";
import type { BackupContext } from "./backup-context.ts";

const ACTIONS = {
  kept: "keep the rule",
  added: "add the backup's rule",
  omitted: "leave out the removed rule",
} as const;

/** Gives the restored data the present rules, as a current server does again, and prints the outcome. */
export function previewRules(current: Database, restored: Database, { print, warn }: BackupContext): void {
  const rules = keepRules(current.tree, restored.tree);
  for (const outcome of ["kept", "added", "omitted"] as const) {
    for (const { rule } of rules[outcome])
      if (rule !== undefined)
        print(`  ${ACTIONS[outcome]}: ${printable(rule.text)}`, { rule: rule.text, outcome });
  }
  const [before, after] = [current, restored].map(({ tree }) =>
    authoritiesText(ruleAuthoritiesOf(tree.acl(tree.lookup(ROOT_PATH)))),
  );
  if (before !== after && rules.kept.length + rules.added.length > 0)
    warn(`The restore changes the administrators. ${printable(after!)}`);
  for (const { id, rule } of rules.kept) {
    if (rule?.scope === "session" && !restored.sessions.has(Int64.fromHex(rule.name).key))
      warn(
        `The restore ends the session that rule ${id} selects, so its client escapes the rule. Select its identity or address first.`,
      );
  }
}
