import { RuleError } from "../core/access/rules/rule.ts";
import { parseLimitRules } from "../core/pipeline/fairness/limit-rules.ts";
import { text } from "./text-type.ts";
import type { ValueType } from "./value-type.ts";

/** The text of `clientLimits`, once it is known to be valid. */
export function limitRules(): ValueType<string> {
  return {
    ...text("rules"),
    parse(value) {
      try {
        parseLimitRules(value);
        return { ok: true, value };
      } catch (error) {
        if (!(error instanceof RuleError)) throw error;
        return { ok: false, reason: error.message, advice: "Write rules like address * requests=1000" };
      }
    },
  };
}
