// Reads and changes the ensemble's rules. The client must have no chroot.

import { type ACL, type Client, CREATOR_ACL, op, Perms, READ_ACL } from "../client/index.ts";
import { isCode } from "../protocol/is-code.ts";
import { namesLogin } from "../protocol/rule-authorities.ts";
import {
  escapeRuleName,
  RULE_PREFIX,
  RULES_PATH,
  RULES_REPORT_PATH,
  type RuleClient,
  type RuleStatus,
  type RulesReport,
  STORED_RULE_BYTES_MAX,
  STORED_RULES_MAX,
  type StoredRule,
  type SubtreeWriters,
  type Suggestion,
  WRITERS_REPORT_PATH,
} from "../protocol/rules.ts";
import { ActionError, tolerating } from "./action-error.ts";
import { isWithin } from "./inspect.ts";
import { absence } from "./walk/paced-walk.ts";

/** Why a client may not read the rules. */
export const NEEDS_ADMINISTRATOR =
  "Only an administrator may see and change the rules: a super user, or a login to which the ACL of / gives all " +
  "permissions. Log in as one, or create the first with `menagerie init-admin USER`.";
const NEEDS_LEADER =
  "The leader is an Apache server, and does not let you store this change. Make a Menagerie " +
  "server the leader, or log in as a super user.";
const UNKNOWN_TO_LEADER =
  "Nothing was changed, because the leader has rejected this rule. If it runs an earlier release, upgrade it first.";

/** The report of the client's server. Undefined if that server does not know rules. @throws ActionError */
export async function readRules(client: Client): Promise<RulesReport | undefined> {
  return readReport(client, RULES_REPORT_PATH);
}

/** The writers that the client's server has seen. Undefined if it does not know rules. @throws ActionError */
export function readWriters(client: Client): Promise<SubtreeWriters[] | undefined> {
  return readReport(client, WRITERS_REPORT_PATH);
}

async function readReport<T>(client: Client, path: string): Promise<T | undefined> {
  try {
    return JSON.parse(new TextDecoder().decode((await client.get(path)).data!));
  } catch (error) {
    if (isCode(error, "NONODE")) return undefined;
    throw isCode(error, "NOAUTH") ? new ActionError(NEEDS_ADMINISTRATOR, "NOAUTH") : error;
  }
}

/** The rules as they are now, from a server that must know them. @throws ActionError */
export async function currentRules(client: Client): Promise<RulesReport> {
  // A blocked client may not even sync, and the read then explains what is needed.
  await tolerating("NOAUTH", client.sync("/"));
  const report = await readRules(client);
  if (report !== undefined) return report;
  throw new ActionError("This is an Apache server, which does not know rules.", "UNIMPLEMENTED");
}

/**
 * Stores a rule that has been parsed, and removes expired ones that an Apache leader has left. Resolves with its id.
 *
 * @param replaced a rule that is removed in the same txn
 * @throws ActionError
 */
export async function addRule(
  client: Client,
  rule: Omit<StoredRule, "by">,
  replaced?: RuleStatus,
): Promise<string> {
  const { rules, expired } = await currentRules(client);
  const [, pattern] = /^subtree (\S*\*\S*)/.exec(rule.rule) ?? [];
  if (pattern !== undefined && (await client.exists(pattern).catch(absence)) === null)
    throw new ActionError(
      `Nothing was changed, because a path has no wildcards, and there is no znode ${pattern}. Name the parent: a rule covers its whole subtree.`,
      "BADARGUMENTS",
    );
  const data = new TextEncoder().encode(JSON.stringify({ ...rule, by: await authorOf(client) }));
  if (data.length > STORED_RULE_BYTES_MAX)
    throw new ActionError(
      `A rule may have ${STORED_RULE_BYTES_MAX} bytes, including its comment.`,
      "BADARGUMENTS",
    );
  if (replaced === undefined && rules.filter(({ znode }) => znode !== null).length >= STORED_RULES_MAX)
    throw new ActionError(
      `There are ${STORED_RULES_MAX} rules, which is the limit. Remove one first.`,
      "BADARGUMENTS",
    );
  const acl = await administratorsAcl(client);
  const listable = [...acl, ...READ_ACL];
  return explained(async () => {
    // The administrators may have changed since the first rule.
    if ((await client.exists(RULES_PATH).catch(absence)) !== null) await client.setAcl(RULES_PATH, listable);
    else await tolerating("NODEEXISTS", client.create(RULES_PATH, { acl: listable }));
    for (const path of expired) await tolerating("NONODE", client.delete(path));
    const create = op.create(`${RULES_PATH}/${RULE_PREFIX}`, { data, acl, mode: "persistent-sequential" });
    const results = await client
      .multi(replaced === undefined ? [create] : [op.delete(replaced.znode!), create])
      .catch((error) => {
        if (isCode(error, "BADARGUMENTS")) throw new ActionError(UNKNOWN_TO_LEADER, "BADARGUMENTS");
        throw replaced && isCode(error, "NONODE") ? noRule(replaced.id) : error;
      });
    return String(Number((results.at(-1) as { path: string }).path.slice(-10)));
  });
}

/** Replaces a report-only rule with one that is enforced. Resolves with the new id. @throws ActionError */
export async function enforceRule(client: Client, id: string): Promise<string> {
  const old = storedRule(await currentRules(client), id);
  if (old.reportOnly !== true)
    throw new ActionError(`Rule ${id} is not in report-only mode.`, "BADARGUMENTS");
  return addRule(client, { rule: old.source ?? old.rule, expires: old.expires, comment: old.comment }, old);
}

/** Removes all of these rules, or none. Resolves with them. @throws ActionError */
export async function removeRules(client: Client, ids: readonly string[]): Promise<RuleStatus[]> {
  const report = await currentRules(client);
  const rules = [...new Set(ids)].map((id) => storedRule(report, id));
  await explained(() => client.multi(rules.map(({ znode }) => op.delete(znode!))));
  return rules;
}

function noRule(id: string): ActionError {
  return new ActionError(`There is no rule ${id}. See \`menagerie rule list\`.`, "NONODE");
}

/** The rule with this id, which must be one that a client can change. @throws ActionError */
export function storedRule({ rules }: RulesReport, id: string): RuleStatus {
  const rule = rules.find((each) => each.id === id);
  if (rule === undefined) throw noRule(id);
  if (rule.znode !== null) return rule;
  throw new ActionError(
    `Rule ${id} is in one server's clientLimits. Change that option, or call set_client_limits.`,
    "BADARGUMENTS",
  );
}

/** What the members' reports warn of. With an `id`, also the restrictions that overlap that rule. */
export function ruleWarnings(reports: readonly RulesReport[], id?: string): string[] {
  return [
    ...new Set(reports.flatMap(({ warnings }) => warnings)),
    ...unparsed(reports),
    ...unmatched(reports, id),
    ...repeats(reports[0]!.rules, id),
    ...overlaps(reports[0]!.rules, id),
  ];
}

/** The members of an earlier release, which ignore a rule that the others apply. */
function unparsed(reports: readonly RulesReport[]): string[] {
  const valid = new Set(
    reports.flatMap(({ rules }) => rules.flatMap(({ id, problem }) => (problem ? [] : id))),
  );
  return reports.flatMap(({ serverId, rules }) =>
    rules
      .filter(({ id, problem }) => problem !== undefined && valid.has(id))
      .map(({ id }) => `Rule ${id} has no effect on server ${serverId} until you upgrade that server.`),
  );
}

/** Selectors are compared literally, so a misspelt rule is valid, and leaves open what it was meant to close. */
function unmatched(reports: readonly RulesReport[], id: string | undefined): string[] {
  const statuses = reports.flatMap(({ rules }) => rules.filter((rule) => rule.id === id));
  if (statuses.length === 0 || !statuses.every(({ selectsNothing }) => selectsNothing)) return [];
  const [scope, name] = statuses[0]!.rule.split(" ");
  if (scope === "subtree")
    return [
      `Rule ${id} matches no znode yet, because ${name} does not exist. A path has no wildcards, and includes its descendants.`,
    ];
  const hint =
    scope === "identity" ? " A name has no wildcards, and a certificate's subject must be complete." : "";
  return [`Rule ${id} matches no connected client.${hint} Compare ${name} with \`menagerie sessions\`.`];
}

/** Somebody who removes one of two equal rules expects its effect to end. */
function repeats(rules: readonly RuleStatus[], id: string | undefined): string[] {
  const keyOf = ({ rule, source, reportOnly }: RuleStatus): string => `${!reportOnly} ${source ?? rule}`;
  const own = rules.find((rule) => rule.id === id);
  return rules
    .filter((other) => own !== undefined && other !== own && keyOf(other) === keyOf(own))
    .map(
      (other) => `Rule ${id} is the same as rule ${other.id}. Each applies until it expires or is removed.`,
    );
}

/** People expect a second restriction to grant access, but rules only take it away. */
function overlaps(rules: readonly RuleStatus[], id: string | undefined): string[] {
  const restrictions = rules.filter(({ effect }) => effect === "restrict");
  const tops = new Map(
    restrictions.map(({ id, rule, source }) => [
      id,
      decodeURIComponent((source ?? rule).trim().split(/\s+/)[1]!),
    ]),
  );
  const own = tops.get(id ?? "");
  return [...tops]
    .filter(([other, top]) => own !== undefined && other !== id && (isWithin(top, own) || isWithin(own, top)))
    .map(
      ([other, top]) =>
        `Rule ${other} restricts ${top}. Where both rules apply, a client needs the permission of both.`,
    );
}

/** Adds up the members' counts of each stored rule. The first report decides which rules there are. */
export function mergeReports(reports: readonly RulesReport[]): RuleStatus[] {
  const stored = (reports[0]?.rules ?? []).filter(({ znode }) => znode !== null);
  const merged = stored.map((rule) => {
    const all = reports.flatMap(({ rules }) => rules.filter(({ znode }) => znode === rule.znode));
    const clients = new Map<string, RuleClient>();
    for (const client of all.flatMap((each) => each.clients).sort((a, b) => a.time - b.time)) {
      const key = `${client.address} ${client.identity}`;
      clients.set(key, { ...client, count: client.count + (clients.get(key)?.count ?? 0) });
    }
    const count = all.reduce((sum, each) => sum + each.count, 0);
    const selectsNothing = all.every((each) => each.selectsNothing) || undefined;
    return {
      // During an upgrade, only some members may be able to parse a rule.
      ...(all.find(({ problem }) => problem === undefined) ?? rule),
      selectsNothing,
      connected: undefined,
      count,
      clients: [...clients.values()].sort((a, b) => b.count - a.count),
    };
  });
  const local = reports.flatMap(({ rules, serverId }) =>
    rules.filter(({ znode }) => znode === null).map((rule) => ({ ...rule, serverId })),
  );
  return [...merged, ...local];
}

/**
 * Proposes to restrict each top-level subtree to the clients that have written in it.
 *
 * @param existing the rules that there are. A subtree that has a restriction gets no second one.
 */
export function suggestRules(
  observed: readonly SubtreeWriters[],
  existing: readonly RuleStatus[],
): Suggestion[] {
  const subtrees = [...new Set(observed.map(({ subtree }) => subtree))].filter(
    (path) => path !== "/zookeeper",
  );
  return subtrees.sort().flatMap((subtree): Suggestion[] => {
    const selector = `subtree ${escapeRuleName(subtree)} `;
    if (existing.some(({ effect, rule }) => effect === "restrict" && rule.startsWith(selector))) return [];
    const lists = observed.filter((each) => each.subtree === subtree).map(({ writers }) => writers);
    if (lists.includes(null)) return [{ subtree, rule: null, note: "too many clients write in it" }];
    const writers = [...new Set(lists.flatMap((list) => list ?? []))].sort();
    const isByAddress = writers.some((writer) => writer.startsWith("ip:"));
    const rule = selector + writers.map((writer) => `write=${escapeRuleName(writer)}`).join(" ");
    return [
      { subtree, rule, note: isByAddress ? "clients that do not log in are named by their address" : null },
    ];
  });
}

async function authorOf(client: Client): Promise<string> {
  const names = (await client.whoAmI()).map(({ scheme, user }) => `${scheme}:${user}`);
  return names.find((name) => !/^(ip|super):/.test(name)) ?? names[0]!;
}

/** Menagerie admits administrators whatever this ACL says. It is for members that know only ACLs. */
async function administratorsAcl(client: Client): Promise<readonly ACL[]> {
  const { acl } = await client.getAcl("/");
  const named = acl.filter(({ id, perms }) => id.scheme !== "world" && (perms & Perms.admin) !== 0);
  return [named.filter(namesLogin), named].find(({ length }) => length > 0) ?? CREATOR_ACL;
}

/** The caller is known to be an administrator, so only a leader that goes by the ACLs can deny its write. */
async function explained<T>(write: () => Promise<T>): Promise<T> {
  try {
    return await write();
  } catch (error) {
    throw isCode(error, "NOAUTH") ? new ActionError(NEEDS_LEADER, "NOAUTH") : error;
  }
}
