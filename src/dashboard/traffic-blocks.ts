import { isNamed } from "../core/access/rules/client-access.ts";
import { parseRule, type Rule } from "../core/access/rules/rule.ts";
import { isInPrefix, parseIpAddress, parseIpPrefix } from "../core/auth/ip-address.ts";
import type { RulesReport } from "../protocol/rules.ts";
import type { Responses } from "./shared/api.ts";
import { addressOf, clientKeyOf, loginsOf, type TrafficClient } from "./shared/traffic-client.ts";

/** The stored rules that block each of these clients. */
export function blocksOf(
  clients: readonly TrafficClient[],
  { rules, authorities }: Pick<RulesReport, "rules" | "authorities">,
): Responses["traffic"]["blocks"] {
  const blocks = rules
    .filter(({ effect, reportOnly, znode }) => effect === "block" && !reportOnly && znode !== null)
    .map(({ id, rule }) => ({ id, rule, parsed: parseRule(rule) }));
  return Object.fromEntries(
    clients
      .filter((client) => !loginsOf(client).some((login) => authorities.exempt.includes(login)))
      .map((client) => [
        clientKeyOf(client),
        blocks.filter(({ parsed }) => selects(parsed, client)).map(({ id, rule }) => ({ id, rule })),
      ]),
  );
}

function selects({ scope, name }: Rule, client: TrafficClient): boolean {
  if (scope === "session") return name === client.session;
  if (scope === "identity") return loginsOf(client).some((login) => name === "*" || isNamed(login, name));
  const address = parseIpAddress(addressOf(client));
  return name === "*" || (address !== undefined && isInPrefix(address, parseIpPrefix(name)!));
}
