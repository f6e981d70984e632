// Judges a restriction before and after it is stored, for `menagerie rule` and the dashboard.

import { fullName, isNamed } from "../core/access/rules/client-access.ts";
import { parseRule, type Rule } from "../core/access/rules/rule.ts";
import { isInPrefix, parseIpPrefix } from "../core/auth/ip-address.ts";
import { isInSubtree } from "../core/tree/subtree-counter.ts";
import type { RuleStatus, RulesReport, SubtreeWriters } from "../protocol/rules.ts";

/**
 * People expect a second restriction to grant access, but a client needs the permission of both. Returns a sentence for
 * each enforced rule whose clients the new one would lock out.
 *
 * @param text a valid rule
 * @param replacedId the rule that is removed in the same txn
 */
export function lockouts(text: string, rules: readonly RuleStatus[], replacedId?: string): string[] {
  const added = parseRule(text);
  // A block names no client, and is meant to lock everybody out.
  if (added.effect !== "restrict" || text.trim().endsWith(" block")) return [];
  const replaced = rules.find((rule) => rule.id === replacedId && isEnforcedRestriction(rule));
  const before = replaced && parsed(replaced);
  return rules
    .filter((status) => status.id !== replacedId && isEnforcedRestriction(status))
    .flatMap((status) => {
      const other = parsed(status);
      const isInside = added.name !== other.name && isInSubtree(added.name, other.name);
      if (isInside ? isNarrowing(added, other) : !isInSubtree(other.name, added.name)) return [];
      const lostAlready = before?.name === added.name ? deniedClients(before, other) : [];
      const lost = deniedClients(added, other).filter((client) => !lostAlready.includes(client));
      if (lost.length === 0) return [];
      const path = isInside ? added.name : other.name;
      return `Rule ${status.id} admits ${lost.map(withoutHash).join(", ")}, which the new rule would lock out of ${path}.`;
    });
}

/** What to do about {@link lockouts}. */
export const LOCKOUT_ADVICE =
  "A client needs the permission of every rule. To admit another client, name all of them in one rule with `menagerie rule replace ID RULE`.";

/** Whether a rule reserves a part of another's subtree for some of the clients that may access it. */
function isNarrowing(inner: Rule, outer: Rule): boolean {
  return (["readers", "writers"] as const).every((kind) =>
    (inner[kind] ?? []).every((client) => admits(outer[kind], client)),
  );
}

/** The clients of `other` from which `rule` takes reading or writing away. */
function deniedClients(rule: Rule, other: Rule): string[] {
  const denied = (["readers", "writers"] as const).flatMap((kind) =>
    (other[kind] ?? []).filter((client) => !admits(rule[kind], client)),
  );
  return [...new Set(denied)];
}

function admits(clients: readonly string[] | undefined, client: string): boolean {
  return (
    clients?.some((each) => {
      if (!each.startsWith("ip:") || !client.startsWith("ip:")) return fullName(each) === fullName(client);
      const outer = parseIpPrefix(each.slice(3))!;
      const inner = parseIpPrefix(client.slice(3))!;
      return outer.bits <= inner.bits && isInPrefix(inner.bytes, outer);
    }) ?? true
  );
}

/**
 * A misspelt login is valid, and locks out the application that it was meant to admit. Returns a sentence for each
 * login of a new rule that is neither connected nor known as a writer.
 *
 * @param replaced the rule that it has replaced, whose clients are not new
 */
export function unknownClients(
  id: string,
  reports: readonly RulesReport[],
  observed: readonly SubtreeWriters[],
  replaced?: RuleStatus,
): string[] {
  const statuses = reports.flatMap(({ rules }) => rules.filter((rule) => rule.id === id));
  const status = statuses.find(({ effect }) => effect === "restrict" || effect === "history");
  if (status === undefined) return [];
  const rule = parsed(status);
  const known = [
    ...statuses.flatMap(({ connected }) => connected ?? []),
    ...(replaced !== undefined && isEnforcedRestriction(replaced) ? clientsOf(parsed(replaced)) : []),
    ...observed
      .filter(({ subtree }) => rule.name === "/" || isInSubtree(rule.name, subtree))
      .flatMap(({ writers }) => writers ?? []),
  ];
  return clientsOf(rule)
    .filter((client) => !client.startsWith("ip:") && !known.some((each) => isNamed(each, client)))
    .map(
      (client) =>
        `Rule ${id} admits ${withoutHash(client)}, which no server knows as a connected client or as a writer in ${rule.name}. If it is misspelt, \`menagerie rule list\` will show the rejected client.`,
    );
}

function isEnforcedRestriction({ effect, reportOnly }: RuleStatus): boolean {
  return effect === "restrict" && reportOnly !== true;
}

function parsed({ rule, source }: RuleStatus): Rule {
  return parseRule(source ?? rule);
}

/** The readers include the writers. */
function clientsOf({ readers, writers, historyReaders }: Rule): string[] {
  return [...new Set(readers ?? writers ?? historyReaders)];
}

function withoutHash(client: string): string {
  return client.replace(/^(digest:[^:]*):.*/, "$1:x");
}
