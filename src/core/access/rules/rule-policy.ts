import type { Instant } from "../../../base/ports.ts";
import { ROOT_PATH } from "../../../protocol/path.ts";
import type { ACL } from "../../../protocol/records/data.ts";
import { grantsAll } from "../../../protocol/rule-authorities.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import type { AccessControl } from "../../auth/acl.ts";
import { type AuthId, SUPER_SCHEME } from "../../auth/auth-scheme.ts";
import { Perms } from "../../auth/perms.ts";
import type { MachineEvent } from "../../machine-event.ts";
import type { ServerStats } from "../../pipeline/accounting/server-stats.ts";
import type { Database } from "../../tree/database.ts";
import { ClientAccess, type DenialObserver } from "./client-access.ts";
import type { Rule } from "./rule.ts";
import { RuleSet } from "./rule-set.ts";
import { readStoredRules, redactionsRule } from "./stored-rules.ts";

const LOG_INTERVAL_MS = 1000;
const HOLDERS_MAX = 10_000;

/** A client whose {@link ClientAccess} is cached: a connection, or on a leader the session of a learner's client. */
export interface AccessHolder {
  access?: ClientAccess | undefined;
}

/** A connection, as far as rules are concerned. */
export interface RuledClient extends AccessHolder {
  readonly ids: readonly AuthId[];
  readonly sessionId: SessionId;
}

/** The dependencies of {@link RulePolicy}. */
export interface RulePolicyDeps {
  readonly database: Database;
  readonly accessControl: AccessControl;
  readonly stats: ServerStats;
  readonly turn: Instant;
  readonly outbox: { event(event: MachineEvent): void };
}

/** The rules in effect on this server: those in the tree, and those of its `clientLimits` (decision 52). */
export class RulePolicy {
  readonly #deps: RulePolicyDeps;
  readonly #holders = new Map<string, AccessHolder>();
  #set: RuleSet;
  #version: number;
  #local: readonly Rule[];
  #logAtMs = 0;

  constructor(deps: RulePolicyDeps) {
    this.#deps = deps;
    this.#version = deps.database.rulesVersion;
    this.#local = deps.stats.limitRules;
    this.#set = this.#load();
  }

  /** The present rules. Another instance is returned once a txn, the host or the time has changed them. */
  get current(): RuleSet {
    if (!this.#isValid()) this.#set = this.#load();
    return this.#set;
  }

  /** Whether a cached access still holds for a client. It never loads the rules, which keeps it small enough to inline. */
  holds(access: ClientAccess, ids: readonly AuthId[]): boolean {
    return access.set === this.#set && access.ids === ids && this.#isValid();
  }

  #isValid(): boolean {
    const { database, stats, turn } = this.#deps;
    return (
      database.rulesVersion === this.#version &&
      stats.limitRules === this.#local &&
      turn.wallMs >= this.#set.validFromMs &&
      turn.wallMs < this.#set.validUntilMs
    );
  }

  #load(): RuleSet {
    const { database, stats, turn } = this.#deps;
    const { tree } = database;
    this.#version = database.rulesVersion;
    this.#local = stats.limitRules;
    const rootAcl = tree.acl(tree.lookup(ROOT_PATH));
    const set = new RuleSet(this.#local, readStoredRules(tree), rootAcl, turn.wallMs, redactionsRule(tree));
    stats.ruleHits.keepOnly(set.rules);
    return set;
  }

  /** Whether these identities may see and change the rules. */
  managesRules(ids: readonly AuthId[]): boolean {
    return this.#hasAllPermissions(ids, this.current.managersAcl);
  }

  #hasAllPermissions(ids: readonly AuthId[], acl: readonly ACL[]): boolean {
    if (ids.some(({ scheme }) => scheme === SUPER_SCHEME)) return true;
    return grantsAll(acl.filter((entry) => this.#deps.accessControl.names(entry, ids)));
  }

  /** What the present rules mean for a client. The result is cached in `holder`, which must stand for one session. */
  accessOf(holder: AccessHolder, ids: readonly AuthId[], session: SessionId): ClientAccess {
    const set = this.current;
    const { access } = holder;
    if (access !== undefined && access.set === set && (access.ids === ids || areEqual(access.ids, ids)))
      return access;
    const isAdministrator = this.#hasAllPermissions(ids, set.administratorsAcl);
    const { accessControl, database } = this.#deps;
    const mayRedact = accessControl.allows(
      database.tree.acl(database.tree.lookup(ROOT_PATH)),
      Perms.ADMIN,
      ids,
    );
    holder.access = new ClientAccess(set, ids, session, isAdministrator, this.managesRules(ids), mayRedact);
    return holder.access;
  }

  /** A holder for a session that is local to a learner, of which a leader keeps nothing else. */
  holderOf(session: SessionId): AccessHolder {
    if (this.#holders.size >= HOLDERS_MAX) this.#holders.clear();
    return this.#holders.getOrInsert(session.key, {});
  }

  /** Whether the rules let a connection learn about a znode. A denial is counted. */
  mayRead(client: RuledClient, path: string): boolean {
    if (!this.current.deniesReads) return true;
    return this.accessOf(client, client.ids, client.sessionId).may("read", path, this.count);
  }

  /** Counts and logs a request that a rule has delayed or rejected, or would have. */
  readonly count: DenialObserver = (rule, client, kind, path) => {
    const { outbox, stats, turn } = this.#deps;
    const hit = stats.ruleHits.add(rule, client, kind, path, turn.wallMs);
    if (rule.isReportOnly) stats.counters.rule_reports++;
    else if (rule.effect === "limit") return;
    else stats.counters.rule_rejections++;
    if (turn.elapsedMs < this.#logAtMs) return;
    this.#logAtMs = turn.elapsedMs + LOG_INTERVAL_MS;
    outbox.event({ kind: "ruleMatched", id: rule.id, rule: rule.text, isReportOnly: rule.isReportOnly, hit });
  };

  /** Like {@link count}, on a leader for a forwarded write. Its learner has counted what report-only rules match. */
  readonly countEnforced: DenialObserver = (rule, client, kind, path) => {
    if (!rule.isReportOnly) this.count(rule, client, kind, path);
  };
}

/** A learner sends the identities anew with every request. */
function areEqual(a: readonly AuthId[], b: readonly AuthId[]): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++)
    if (a[at]!.id !== b[at]!.id || a[at]!.scheme !== b[at]!.scheme) return false;
  return true;
}
