// The reports that an administrator reads from a member. Like the offer of bulk operations, they are not in the tree.
import { Buffer } from "node:buffer";
import { CONFIG_PATH, ROOT_PATH } from "../../../protocol/path.ts";
import type { RuleStatus, RulesReport, SubtreeWriters } from "../../../protocol/rules.ts";
import { Perms } from "../../auth/perms.ts";
import type { ServerStats } from "../../pipeline/accounting/server-stats.ts";
import type { ServerOptions } from "../../pipeline/server-options.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import { NO_NODE } from "../../tree/tree-types.ts";
import { type ClientAccess, fullName, isNamed } from "./client-access.ts";
import type { RuledClient, RulePolicy } from "./rule-policy.ts";
import type { ActiveRule, RuleSet } from "./rule-set.ts";

/** Clients reject replies of about 1 MB. */
const REPORT_BYTES_MAX = 900_000;
/** Allows for rules that are added concurrently. */
const RECENT_RULES = 4;

/** What the reports are made from. */
interface ReportSources {
  readonly rules: RulePolicy;
  readonly connections: { readonly byId: ReadonlyMap<unknown, RuledClient> };
  readonly database: { readonly tree: DataTree };
  readonly stats: ServerStats;
  readonly options: ServerOptions;
}

/** A report as JSON text. */
export function ruleReport(subject: "rules" | "writers", sources: ReportSources): string {
  return subject === "rules" ? rulesReport(sources) : writersReport(sources);
}

/** Encodes a {@link RulesReport}, with as many clients of each rule as fit. */
function rulesReport(sources: ReportSources): string {
  const {
    rules: { current: set },
    database: { tree },
    stats,
    options,
  } = sources;
  const clients = [...sources.connections.byId.values()].map(({ ids, sessionId }) =>
    sources.rules.accessOf({}, ids, sessionId),
  );
  // Comparing 200 rules with thousands of connections would stall the server, and only a new rule gets a warning.
  const recent = set.rules
    .filter(({ znode }) => znode !== undefined)
    .sort((a, b) => a.znode!.czxid - b.znode!.czxid)
    .slice(-RECENT_RULES);
  const selectsAny = (rule: ActiveRule): boolean =>
    rule.scope === "subtree"
      ? tree.lookup(rule.name) !== NO_NODE
      : rule.name === "*" || clients.some((client) => client.namesUnder(rule).length > 0);
  const logins = new Set(
    clients.flatMap(({ ids }) => ids.map(({ scheme, id }) => fullName(`${scheme}:${id}`))),
  );
  const connectedOf = ({ readers, writers, historyReaders }: ActiveRule): string[] | undefined =>
    (readers ?? writers ?? historyReaders)?.filter((name) => logins.has(fullName(name)));
  const active = set.rules.map((rule): RuleStatus => {
    const { id, text, effect, znode } = rule;
    const origin = { znode: znode?.path ?? null, created: znode?.createdMs };
    const source = znode?.stored?.rule === text ? undefined : znode?.stored?.rule;
    const selectsNothing = recent.includes(rule) && !selectsAny(rule) ? true : undefined;
    return {
      id,
      ...znode?.stored,
      rule: text,
      source,
      effect,
      selectsNothing,
      connected: recent.includes(rule) ? connectedOf(rule) : undefined,
      ...origin,
      ...stats.ruleHits.of(rule),
    };
  });
  const damaged = set.damaged.map(({ id, path, createdMs, problem }): RuleStatus => {
    return { id, rule: "", znode: path, created: createdMs, problem, count: 0, clients: [] };
  });
  const rest = {
    serverId: options.serverId,
    expired: set.expired.map(({ path }) => path),
    authorities: set.authorities,
    warnings: [...warningsOf(tree, options), ...exemptionWarnings(set, clients)],
  };
  return fitted(100, (max): RulesReport => {
    const rules = [...active, ...damaged].map((rule) => ({ ...rule, clients: rule.clients.slice(0, max) }));
    return { ...rest, rules };
  });
}

/** Encodes a list of {@link SubtreeWriters}, for the subtrees that still exist. */
function writersReport({ database: { tree }, stats }: ReportSources): string {
  const all = stats.observedWriters.list().filter(({ subtree }) => tree.lookup(subtree) !== NO_NODE);
  // Leaving a subtree out would let the other members' writers look complete.
  return fitted(32, (max): SubtreeWriters[] =>
    all.map(({ subtree, writers }) => ({
      subtree,
      writers: writers && writers.length <= max ? writers : null,
    })),
  );
}

function fitted(max: number, make: (max: number) => unknown): string {
  const json = JSON.stringify(make(max));
  return Buffer.byteLength(json) <= REPORT_BYTES_MAX || max === 0 ? json : fitted(max >> 1, make);
}

function warningsOf(tree: DataTree, options: ServerOptions): string[] {
  const isOpen = (path: string, bits: number): boolean => {
    const node = tree.lookup(path);
    return node !== NO_NODE && tree.acl(node).some(({ id, perms }) => id.scheme === "world" && perms & bits);
  };
  const warnings: string[] = [];
  if (options.auth.skipsAcl)
    warnings.push("With skipACL, any client can make itself an administrator and remove the rules.");
  if (isOpen(ROOT_PATH, Perms.ADMIN))
    warnings.push(
      "Any client can make itself an administrator and remove the rules. Run `menagerie init-admin USER`.",
    );
  const addresses = tree
    .acl(tree.lookup(ROOT_PATH))
    .filter(({ id, perms }) => id.scheme === "ip" && perms & Perms.ADMIN);
  if (addresses.length > 0)
    warnings.push(
      `Any client at ${addresses.map(({ id }) => id.id).join(", ")} can make itself an administrator and remove the rules. In the ACL of /, give the admin permission only to logins.`,
    );
  if (isOpen(CONFIG_PATH, Perms.CREATE | Perms.DELETE | Perms.ADMIN))
    warnings.push(
      `The ACL of ${CONFIG_PATH} is open, so any client could have stored rules under an Apache leader.`,
    );
  return warnings;
}

/** The rules that name an administrator, or the session of one that is connected to this server. */
function exemptionWarnings({ authorities, rules: all }: RuleSet, clients: readonly ClientAccess[]): string[] {
  const sessions = clients
    .filter(({ isAdministrator }) => isAdministrator)
    .map(({ session }) => String(session));
  const selectsExempt = ({ scope, name, znode }: ActiveRule): boolean =>
    znode !== undefined &&
    (scope === "session" ? sessions : authorities.exempt).some((each) => isNamed(each, name));
  return all
    .filter(selectsExempt)
    .map(
      ({ id, name }) =>
        `Rule ${id} has no effect on ${name}, which is exempt as an administrator. Reduce its permissions in the ACL of /.`,
    );
}
