// How the ensemble's rules are stored, and how a member reports on them (docs/guides/rules.md). The dashboard's pages
// use this file too, so it must not depend on Node.js.
import type { RuleAuthorities } from "./rule-authorities.ts";

/**
 * Each child is one rule. In every ZooKeeper the parent cannot be deleted and only a super user may create children of
 * it, so no client can plant or remove rules through a member that does not know them.
 */
export const RULES_PATH = "/zookeeper/config/rules";
/** The name of a rule's znode, before its sequence number. */
export const RULE_PREFIX = "rule-";
/**
 * A getData of this path returns a {@link RulesReport}. It is no znode, so a member without rules returns NONODE. It
 * lies among the rules so that no client can create a znode in its place, which an administrator would trust.
 */
export const RULES_REPORT_PATH = "/zookeeper/config/rules/report";
/** The same for a list of {@link SubtreeWriters}. */
export const WRITERS_REPORT_PATH = "/zookeeper/config/rules/writers";

export const STORED_RULES_MAX = 200;
export const STORED_RULE_BYTES_MAX = 4096;

/** Whether this is {@link RULES_PATH} or lies below it. */
export function isRulePath(path: string): boolean {
  return (
    path.startsWith(RULES_PATH) && (path.length === RULES_PATH.length || path[RULES_PATH.length] === "/")
  );
}

/** The data of a rule's znode, as JSON. */
export interface StoredRule {
  /** Such as `subtree /kafka write=x509:CN=kafka`. */
  readonly rule: string;
  /** An identity of the session that has created the znode, such as `digest:root`. */
  readonly by: string;
  readonly reportOnly?: boolean | undefined;
  /** Milliseconds since 1970. */
  readonly expires?: number | undefined;
  readonly comment?: string | undefined;
}

export type RuleEffect = "limit" | "block" | "restrict" | "history";

/** The requests of one client that a rule has delayed or rejected, or would have in report-only mode. */
export interface RuleClient {
  readonly address: string;
  /** Empty for a client that has not authenticated. */
  readonly identity: string;
  readonly count: number;
  /** This field and the following ones describe the latest request. */
  readonly session: string;
  /** Such as `write /kafka/brokers`. */
  readonly request: string;
  readonly time: number;
}

/** A rule, and what it has done on one member since that started. */
export interface RuleStatus extends Omit<StoredRule, "by"> {
  /** The sequence number of its znode, or `local-N` for a rule of `clientLimits`. */
  readonly id: string;
  /** The text with its password hashes, if `rule` hides any. */
  readonly source?: string | undefined;
  /** The server that has it in `clientLimits`, once the members' reports have been merged. */
  readonly serverId?: number | undefined;
  /** Null for a rule of `clientLimits`. */
  readonly znode: string | null;
  readonly by?: string | undefined;
  readonly created?: number | undefined;
  readonly effect?: RuleEffect | undefined;
  /** Why the rule cannot be read. Such a rule has no effect. */
  readonly problem?: string | undefined;
  /** Whether its subtree does not exist, or it selects no client of this member. Only the newest rules are checked. */
  readonly selectsNothing?: true | undefined;
  /** The clients that it admits by their login, and that are connected to this member. The same rules are checked. */
  readonly connected?: readonly string[] | undefined;
  readonly count: number;
  readonly clients: readonly RuleClient[];
}

export interface RulesReport {
  readonly serverId: number;
  readonly rules: readonly RuleStatus[];
  /** The znodes of the rules that have expired. */
  readonly expired: readonly string[];
  readonly authorities: RuleAuthorities;
  /** The ways in which a client escapes the rules or could remove them, as sentences. */
  readonly warnings: readonly string[];
}

/** The clients of one member that have written in a top-level subtree since it started. */
export interface SubtreeWriters {
  readonly subtree: string;
  /** As in an ACL, such as `sasl:kafka` or `ip:10.0.0.7`. Null if there were too many to list. */
  readonly writers: readonly string[] | null;
}

/** A rule for one top-level subtree, or the reason why there is none. */
export interface Suggestion {
  readonly subtree: string;
  readonly rule: string | null;
  readonly note: string | null;
}

/** Escapes what cannot stand in a name within a rule. */
export function escapeRuleName(name: string): string {
  return name.replace(/[%;\s]/g, encodeURIComponent);
}
