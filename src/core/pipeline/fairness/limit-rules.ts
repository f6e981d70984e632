import { parseRule, type Rule, RuleError } from "../../access/rules/rule.ts";

export const LIMIT_RULES_MAX = 100;

/**
 * Parses the rules of `clientLimits`, such as `address * requests=1000; subtree /app watches=50000`. Semicolons or
 * lines separate them.
 * @throws {@link RuleError}
 */
export function parseLimitRules(text: string): readonly Rule[] {
  const texts = text.split(/[;\n]/).filter((rule) => rule.trim() !== "");
  if (texts.length > LIMIT_RULES_MAX)
    throw new RuleError(`there are ${texts.length} rules, and at most ${LIMIT_RULES_MAX} are allowed`);
  const rules = texts.map(parseRule);
  // A client could evade a rule of one server by moving to another.
  const other = rules.find(({ effect }) => effect !== "limit");
  if (other !== undefined)
    throw new RuleError(
      `the rule "${other.text.slice(0, 200)}" is no limit; add it with \`menagerie rule add\``,
    );
  return rules;
}
