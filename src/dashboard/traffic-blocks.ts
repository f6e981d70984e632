import { isNamed } from "../core/access/rules/client-access.ts";
import { parseRule, type Rule } from "../core/access/rules/rule.ts";
import { isInPrefix, parseIpAddress, parseIpPrefix } from "../core/auth/ip-address.ts";
import type { RulesReport } from "../protocol/rules.ts";
import type { Responses } from "./shared/api.ts";
import {
  addressOf,
  clientKeyOf,
  loginsOf,
  type TrafficClient,
  UNLISTED_CLIENTS,
} from "./shared/traffic-client.ts";

/** The stored rules that block each of these clients. Administrators are exempt, and have no entry. */
export function blocksOf(
  clients: readonly TrafficClient[],
  { rules, authorities }: Pick<RulesReport, "rules" | "authorities">,
): Responses["traffic"]["blocks"] {
  const blocks = rules
    .filter(({ effect, reportOnly, znode }) => effect === "block" && !reportOnly && znode !== null)
    .map(({ id, rule }) => ({ id, rule, parsed: parseRule(rule) }));
  return Object.fromEntries(
    clients
      .filter((client) => !isExempt(client, authorities))
      .map((client) => [
        clientKeyOf(client),
        blocks.filter(({ parsed }) => selects(parsed, client)).map(({ id, rule }) => ({ id, rule })),
      ]),
  );
}

/**
 * The labels of those `clients` that a rule for one row of the top clients would also block. Each is one line.
 * @param missing the members that have not listed their clients
 */
export function alsoBlocked(
  rule: Rule,
  row: TrafficClient,
  { clients, missing }: { readonly clients: readonly TrafficClient[]; readonly missing: readonly string[] },
  authorities: RulesReport["authorities"],
): string[] {
  return clients
    .filter((client) => clientKeyOf(client) !== clientKeyOf(row))
    .filter((client) => selects(rule, client) && !isExempt(client, authorities))
    .map(({ address, identity }) => `${address} ${identity.replaceAll("\n", "\\n")}`.trim())
    .sort()
    .concat(missing.map((member) => `${UNLISTED_CLIENTS}${member}`));
}

function isExempt(client: TrafficClient, { exempt }: RulesReport["authorities"]): boolean {
  return loginsOf(client).some((login) => exempt.includes(login));
}

function selects({ scope, name }: Rule, client: TrafficClient): boolean {
  if (scope === "session") return name === client.session;
  if (scope === "identity") return loginsOf(client).some((login) => name === "*" || isNamed(login, name));
  const address = parseIpAddress(addressOf(client));
  return name === "*" || (address !== undefined && isInPrefix(address, parseIpPrefix(name)!));
}
