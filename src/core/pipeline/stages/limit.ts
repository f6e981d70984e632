// Input: requests from `sources/`.
// Output: requests go to `Throttle`. One above a limit is refused, and waits in its connection's inbox, or is marked
// to fail if waiting cannot help. So are those that `fairness/rule-gate.ts` rejects.

import { ErrorCode } from "../../../protocol/error-code.ts";
import { WAIT_MAX } from "../../../protocol/flow-control.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { ruleChanges } from "../../access/rules/rule-changes.ts";
import type { RulePolicy } from "../../access/rules/rule-policy.ts";
import type { RuleSet } from "../../access/rules/rule-set.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { type ClientLimits, membershipOf, type Shortage } from "../fairness/client-limits.ts";
import { releasesEphemerals } from "../fairness/lock-release.ts";
import { isSentByLibrary } from "../fairness/request-paths.ts";
import { checkRules, needsCheck } from "../fairness/rule-gate.ts";
import type { Stage } from "../stage.ts";

/** The error of a request that a limit rejects. THROTTLEDOP would end the sessions of clients that do not know it. */
export const LIMIT_EXCEEDED: ErrorCode = ErrorCode.APIERROR;

const REPORT_INTERVAL_MS = 1000;

/** Slows down clients that exceed a limit (docs/internals/fairness.md). */
export class Limit implements Stage {
  readonly #context: Context;
  readonly #limits: ClientLimits;
  readonly #policy: RulePolicy;
  readonly #next: Stage;
  #rules: RuleSet | undefined;
  /** The `rulesVersion` at which there was no rule. */
  #idleVersion = -1;
  #reportAtMs = 0;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#limits = context.clientLimits;
    this.#policy = context.rules;
    this.#next = next;
  }

  /** Takes a request of a server, which no limit applies to. */
  take(request: Request): void {
    this.#next.take(request);
  }

  /** Passes a client's request on, and returns false if it has to wait instead. */
  offer(request: Request, connection: Connection): boolean {
    const { database, stats } = this.#context;
    const isIdle = database.rulesVersion === this.#idleVersion && stats.limitRules.length === 0;
    if (!isIdle && !this.#passesAtOnce(request, connection))
      return this.#offerUnderRules(request, connection);
    this.#next.take(request);
    return true;
  }

  /** Admits the usual request under rules, by what they were found to mean for its connection. */
  #passesAtOnce(request: Request, connection: Connection): boolean {
    if (connection.isLimited) return false;
    const membership = membershipOf(connection);
    if (membership === undefined) return false;
    const { access } = membership;
    if (!this.#policy.holds(access, connection.ids)) return false;
    if (needsCheck(this.#context, request, access)) return false;
    return membership.isUnlimited || this.#limits.admitsAtOnce(request, membership);
  }

  #offerUnderRules(offered: Request, connection: Connection): boolean {
    const { isEmpty, deniesWrites } = this.#currentRules();
    this.#idleVersion = isEmpty ? this.#context.database.rulesVersion : -1;
    let request = offered;
    if (!isEmpty) {
      const membership = this.#limits.join(connection);
      if (connection.isLimited || !this.#limits.admitsAtOnce(request, membership)) {
        const isExempt = isSentByLibrary(request);
        const { inbox } = connection;
        const isRetry = inbox?.kind === "limited" && !isExempt;
        request = isRetry ? (inbox.firstRequest ??= request.keep()) : request.keep();
        if (!isExempt && this.#hasToWait(request, connection)) return false;
      }
    }
    this.#next.take(deniesWrites ? checkRules(this.#context, request, connection) : request);
    return true;
  }

  #currentRules(): RuleSet {
    const rules = this.#policy.current;
    if (rules !== this.#rules) this.#adopt(rules);
    return rules;
  }

  #adopt(rules: RuleSet): void {
    const { outbox, stats, watchEvents } = this.#context;
    this.#rules = rules;
    this.#limits.adopt(rules);
    watchEvents.releaseWithheld();
    for (const event of ruleChanges(stats.loggedRules, rules)) outbox.event(event);
    stats.loggedRules = rules;
  }

  /** Adopts rules that have changed or expired. */
  tick(): void {
    this.#currentRules();
  }

  /** Whether the request releases a lock, so that neither it nor those before it may wait. */
  isRelease(request: Request): boolean {
    return releasesEphemerals(request, this.#context.database.tree, this.#context.accessControl);
  }

  /** Counts a request that waits for a limit. */
  delayed(request: Request, connection: Connection): void {
    if (!this.#currentRules().isEmpty) this.#limits.delayed(request, connection);
  }

  #hasToWait(request: Request, connection: Connection): boolean {
    const { inbox } = connection;
    if (inbox?.kind !== "limited") return this.#limits.admit(request, connection, false) !== undefined;
    const nowMs = this.#context.turn.elapsedMs;
    const waitMaxMs = connection.sessionTimeoutMs * WAIT_MAX;
    // The ephemeral of a delete may not have existed yet when the delete arrived.
    const isRelease = request.operation.type === OpCode.delete && this.isRelease(request);
    const isUrgent = inbox.urgent > 0 || isRelease || this.#mayBeFrozenOwner(connection);
    const ignoresRates = isUrgent || nowMs - inbox.firstSinceMs >= waitMaxMs;
    const shortage = this.#limits.admit(request, connection, ignoresRates);
    if (shortage === undefined) return false;
    const isCount = shortage.resource === "watches" || shortage.resource === "ephemerals";
    const isOverdue = isCount && nowMs - request.receivedAtMs >= waitMaxMs;
    if (!isUrgent && !isOverdue && !this.isShedding(connection)) return true;
    this.#reject(request, connection, shortage);
    return false;
  }

  /**
   * A client's wait for a limit keeps its session alive, and a frozen client looks the same as one that waits. So the
   * limit yields when an owner of ephemerals has been silent for a timeout, or it would prolong its locks without bound.
   */
  #mayBeFrozenOwner({ activity, sessionId, sessionTimeoutMs }: Connection): boolean {
    const { database, turn } = this.#context;
    return (
      turn.elapsedMs - activity.heardMs >= sessionTimeoutMs && database.tree.ephemeralCountOf(sessionId) > 0
    );
  }

  /** Whether requests must fail to make room, because a lock release may be stuck in the socket. */
  isShedding(connection: Connection): boolean {
    const { inboxes, database } = this.#context;
    return (
      inboxes.overflowMs(connection) > connection.sessionTimeoutMs * WAIT_MAX &&
      database.tree.ephemeralCountOf(connection.sessionId) > 0
    );
  }

  #reject(request: Request, { peerAddress, sessionId }: Connection, { rule, resource }: Shortage): void {
    const { outbox, stats, turn } = this.#context;
    request.rejection = LIMIT_EXCEEDED;
    stats.counters.client_limit_rejections++;
    if (turn.elapsedMs < this.#reportAtMs) return;
    this.#reportAtMs = turn.elapsedMs + REPORT_INTERVAL_MS;
    outbox.event({ kind: "limitExceeded", peerAddress, session: sessionId, rule: rule.text, resource });
  }
}
