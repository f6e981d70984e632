import type { ClientLabel } from "../../admin/top-traffic.ts";
import { escapeRuleName } from "../../protocol/rules.ts";

/** A client or a session in the top lists. */
export interface TrafficClient extends ClientLabel {
  readonly session?: string | undefined;
}

/** The name of the dashboard's own sessions in the top lists. */
export const DASHBOARD_LABEL = "This dashboard";

/** Followed by a member's name, it stands for the clients of that member in a list of those that a block covers. */
export const UNLISTED_CLIENTS = "Any such client of ";

/** Identifies a row of the top clients or the top sessions. */
export function clientKeyOf({ session = "", address, identity }: TrafficClient): string {
  return `${session} ${address} ${identity}`;
}

/** The client's logins. A certificate's subject may itself contain the comma that separates them. */
export function loginsOf({ identity }: TrafficClient): string[] {
  return identity.split(/,(?=(?:digest|sasl|x509):|key(?:,|$))/).filter((name) => name !== "");
}

/** The address without the zone of an IPv6 address, which rules do not have. */
export function addressOf({ address }: TrafficClient): string {
  return address.replace(/%.*/, "");
}

/** A session's row blocks that session. A client's row blocks its identity, or without one its address. */
export function selectorOf(client: TrafficClient): string {
  if (client.session !== undefined) return `session ${client.session}`;
  const [name = ""] = loginsOf(client);
  const isUsable = /^(digest|sasl|x509):./.test(name) && !name.endsWith("...");
  return isUsable ? `identity ${escapeRuleName(name)}` : `address ${addressOf(client)}`;
}
