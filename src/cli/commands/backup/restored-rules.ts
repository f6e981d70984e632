import { isDeepStrictEqual } from "node:util";
import { hasAdministrator, keepRules, type RestoredRules } from "../../../backup/keep-rules.ts";
import { aclToText, maskAcl } from "../../../core/auth/acl.ts";
import type { Database } from "../../../core/tree/database.ts";
import { Int64 } from "../../../protocol/int64.ts";
import { ROOT_PATH } from "../../../protocol/path.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { ruleAuthoritiesOf } from "../../../protocol/rule-authorities.ts";
import { printable } from "../../../tools/printable.ts";
import type { BackupContext } from "./backup-context.ts";

const ACTIONS = {
  kept: "keep the rule",
  added: "add the backup's rule",
  returned: "bring back with its subtree the removed rule",
  omitted: "leave out the removed rule",
} as const;

/** Gives the restored data the present administrators and rules, as a current server does again, and prints that. */
export function previewRules(current: Database, restored: Database, context: BackupContext): RestoredRules {
  const { print, warn } = context;
  previewRootAcl(current, restored, context);
  const rules = keepRules(current.tree, restored.tree);
  for (const outcome of ["kept", "added", "returned", "omitted"] as const) {
    for (const { rule } of rules[outcome])
      if (rule !== undefined)
        print(`  ${ACTIONS[outcome]}: ${printable(rule.text)}`, { rule: rule.text, outcome });
  }
  for (const { id, rule } of rules.kept) {
    if (rule?.scope === "session" && !restored.sessions.has(Int64.fromHex(rule.name).key))
      warn(
        `The restore ends the session that rule ${id} selects, so its client escapes the rule. Select its identity or address first.`,
      );
  }
  return rules;
}

/** The ACL that stays may be an intruder's, or the more open one, so the operator sees both. */
function previewRootAcl(current: Database, restored: Database, { print, warn }: BackupContext): void {
  const [present, saved] = [rootAclOf(current), rootAclOf(restored)];
  if (isDeepStrictEqual(present, saved)) return;
  const [presentAcl, backupAcl] = [maskedText(present), maskedText(saved)];
  const isKept = hasAdministrator(current.tree);
  print(`  ${isKept ? "keep" : "replace"} the present ACL of /: ${printable(presentAcl)}`, {
    presentAcl,
    backupAcl,
    outcome: isKept ? "kept" : "replaced",
  });
  const passwords = presentAcl === backupAcl ? ", with another password" : "";
  print(`  ${isKept ? "leave out" : "restore"} the backup's ACL of /: ${printable(backupAcl)}${passwords}`);
  if (isKept || !hasAdministrator(restored.tree)) return;
  const names = printable(ruleAuthoritiesOf(saved).exempt.join("; "));
  warn(
    `This server has no administrator, so it gets those of the backup: ${names}. Backups and restores then need that login. ` +
      "If you lack it, run `menagerie init-admin USER` on this server first, and restore as that user, who stays the administrator.",
  );
}

function maskedText(acl: readonly ACL[]): string {
  return maskAcl(acl)
    .map((entry) => aclToText([entry]))
    .join(",");
}

function rootAclOf({ tree }: Database): readonly ACL[] {
  return tree.acl(tree.lookup(ROOT_PATH));
}
