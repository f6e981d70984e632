// Only the present rules govern earlier values. So the removal of a `read=` rule or a block can show a client with
// `history=` what that rule has hidden from it, such as the deleted znodes of a path's last owner.

import type { RuleStatus } from "../protocol/rules.ts";
import { ActionError } from "./action-error.ts";
import { isWithin } from "./inspect.ts";

/** The parts of a valid rule for a subtree. */
interface Terms {
  readonly top: string;
  readonly settings: readonly string[];
}

/**
 * @param rules all present rules
 * @param replacement the text of a rule that is enforced from the same txn. With `read=`, it starts the history of its
 *   subtree anew.
 * @throws ActionError if a remaining rule with `history=` would give its clients earlier values that it does not now
 */
export function rejectOpenedHistory(
  removed: readonly RuleStatus[],
  rules: readonly RuleStatus[],
  replacement?: string,
): void {
  const next = replacement === undefined ? undefined : termsOf(replacement);
  const grants = rules.filter((rule) => isEnforced(rule, "history") && !removed.includes(rule));
  for (const rule of removed.filter((each) => isEnforced(each, "restrict"))) {
    const terms = termsOf(rule.source ?? rule.rule);
    if (terms === undefined || !hidesValues(terms)) continue;
    if (next !== undefined && hidesValues(next) && isWithin(terms.top, next.top)) continue;
    const ids = grants.filter((grant) => isLimitedBy(grant, rule.id, terms)).map(({ id }) => id);
    if (ids.length === 0) continue;
    throw new ActionError(
      `Nothing was changed, because rule ${rule.id} also hides earlier values and deleted znodes of ${terms.top} from the clients of rule ${ids.join(" and rule ")}. ` +
        "To keep those private, remove the rules with history= first, and add them again afterwards. To reveal them, use `menagerie rule` with --force.",
      "CONFLICT",
    );
  }
}

/** A restriction hides nothing from a grant that is newer, and whose clients it admits. */
function isLimitedBy(grant: RuleStatus, id: string, { top, settings }: Terms): boolean {
  const granted = termsOf(grant.source ?? grant.rule)!;
  if (!isWithin(top, granted.top) && !isWithin(granted.top, top)) return false;
  const isAdmitted = (setting: string): boolean =>
    ["read", "write"].some((key) => settings.includes(setting.replace("history", key)));
  return Number(grant.id) < Number(id) || !granted.settings.every(isAdmitted);
}

function isEnforced({ effect, reportOnly }: RuleStatus, wanted: RuleStatus["effect"]): boolean {
  return effect === wanted && reportOnly !== true;
}

function hidesValues({ settings }: Terms): boolean {
  return settings.some((setting) => setting === "block" || setting.startsWith("read="));
}

function termsOf(text: string): Terms | undefined {
  const [scope, name, ...settings] = text.trim().split(/\s+/);
  return scope === "subtree" ? { top: decodeURIComponent(name!), settings } : undefined;
}
