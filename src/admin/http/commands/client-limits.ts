import { RuleError } from "../../../core/access/rules/rule.ts";
import { parseLimitRules } from "../../../core/pipeline/fairness/limit-rules.ts";
import type { AdminView } from "../../admin-view.ts";
import {
  ADMINISTRATOR,
  type AdminCommand,
  type CommandResponse,
  diagnosticCommand,
  respond,
} from "../command.ts";

/** The rules of `clientLimits` that are in effect on this server. */
export const clientLimits = diagnosticCommand([], ({ view }) => rulesOf(view));

/** Replaces all rules until the server restarts. The body is `{"rules": ["address * requests=1000"]}`. */
export const setClientLimits: AdminCommand = {
  aliases: [],
  method: "POST",
  needsServer: true,
  requires: ADMINISTRATOR,
  auditedAs: "setClientLimits",
  run({ view, body }) {
    const texts = textsOf(body);
    if (texts === undefined)
      return respond({ error: 'The body must be JSON such as {"rules": ["address * requests=1000"]}' }, 400);
    try {
      view.setClientLimits(parseLimitRules(texts.join(";")));
    } catch (error) {
      if (!(error instanceof RuleError)) throw error;
      return respond({ error: `Nothing was changed: ${error.message}` }, 400);
    }
    return rulesOf(view);
  },
};

function rulesOf(view: AdminView): CommandResponse {
  return respond({ rules: view.clientLimits().map(({ text }) => text) });
}

function textsOf(body: string): string[] | undefined {
  try {
    const rules: unknown = JSON.parse(body)?.rules;
    return Array.isArray(rules) && rules.every((rule) => typeof rule === "string") ? rules : undefined;
  } catch {
    return undefined;
  }
}
