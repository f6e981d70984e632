// Input: requests from `sources/`.
// Output: requests go to `Throttle`, each connection's in order, except that pings overtake. Those above a limit wait
// here first, and are marked to fail if waiting cannot help. So are those that `fairness/rule-gate.ts` rejects.
// Requests behind an overdue read also wait here, because a write would make that read run out of turn.

import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { ruleChanges } from "../../access/rules/rule-changes.ts";
import type { RulePolicy } from "../../access/rules/rule-policy.ts";
import type { RuleSet } from "../../access/rules/rule-set.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { WAIT_MAX } from "../fairness/allowance.ts";
import { Backlog, BacklogMemory } from "../fairness/backlog.ts";
import { type ClientLimits, membershipOf, type Shortage } from "../fairness/client-limits.ts";
import { releasesEphemerals } from "../fairness/lock-release.ts";
import { isSentByLibrary } from "../fairness/request-paths.ts";
import { checkRules, needsCheck } from "../fairness/rule-gate.ts";
import type { Stage } from "../stage.ts";

/** The error of a request that a limit rejects. THROTTLEDOP would end the sessions of clients that do not know it. */
export const LIMIT_EXCEEDED: ErrorCode = ErrorCode.APIERROR;

/** A backlog enters the pipeline only as fast as it is served, as it would from a socket. */
const IN_FLIGHT_MAX = 256;
const RETRY_MS = 10;
/** The pause after a pass that made progress. */
const CONTINUE_MS = 1;
const REPORT_INTERVAL_MS = 1000;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Slows down clients that exceed a limit (docs/internals/fairness.md). Their sockets are still read, up to a bound, so
 * that pings and lock releases are seen in time.
 */
export class Limit implements Stage {
  readonly #context: Context;
  readonly #limits: ClientLimits;
  readonly #policy: RulePolicy;
  readonly #next: Stage;
  readonly #memory: BacklogMemory;
  /** The connection that was served last comes last, so that those that share a limit take turns. */
  readonly #waiting = new Map<Connection, Backlog>();
  #rules: RuleSet | undefined;
  /** The `rulesVersion` at which there was no rule and no backlog. */
  #idleVersion = -1;
  #retryAtMs = NEVER;
  #reportAtMs = 0;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#limits = context.clientLimits;
    this.#policy = context.rules;
    this.#next = next;
    this.#memory = new BacklogMemory(context.database.budget.bufferBytesMax);
  }

  get nextDeadline(): number {
    return this.#retryAtMs;
  }

  take(request: Request): void {
    const { database, stats } = this.#context;
    const isIdle = database.rulesVersion === this.#idleVersion && stats.limitRules.length === 0;
    if (this.#followsOverdueRead(request)) this.#hold(request.keep(), request.connection!);
    else if (isIdle || this.#passesAtOnce(request)) this.#next.take(request);
    else this.#takeUnderRules(request);
  }

  #followsOverdueRead(request: Request): boolean {
    const { connection } = request;
    if (connection === null || !this.#context.fairShare.isOverdue(connection)) return false;
    return request.operation.type !== OpCode.ping && !request.isOfServer;
  }

  /** Admits the usual request under rules, by what they were found to mean for its connection. */
  #passesAtOnce(request: Request): boolean {
    const { connection } = request;
    if (connection === null || connection.isLimited) return false;
    const membership = membershipOf(connection);
    if (membership === undefined) return false;
    const { access } = membership;
    if (!this.#policy.holds(access, connection.ids)) return false;
    if (needsCheck(this.#context, request, access)) return false;
    return membership.isUnlimited || this.#limits.admitsAtOnce(request, membership);
  }

  #takeUnderRules(request: Request): void {
    const isIdle = this.#currentRules().isEmpty && this.#waiting.size === 0;
    this.#idleVersion = isIdle ? this.#context.database.rulesVersion : -1;
    if (isIdle || request.isOfServer) {
      this.#next.take(request);
      return;
    }
    const connection = request.connection!;
    const membership = this.#limits.join(connection);
    if (connection.isLimited || !this.#limits.admitsAtOnce(request, membership))
      this.#admitOrHold(request.keep(), connection);
    else this.#pass(request, connection);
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

  #pass(request: Request, connection: Connection): void {
    this.#next.take(this.#rules!.deniesWrites ? checkRules(this.#context, request, connection) : request);
  }

  #admitOrHold(request: Request, connection: Connection): void {
    const isFirst = !this.#waiting.has(connection) || request.operation.type === OpCode.ping;
    if (isFirst && this.#shortageOf(request, connection, false) === undefined)
      this.#pass(request, connection);
    else this.#hold(request, connection);
  }

  #hold(request: Request, connection: Connection): void {
    const { turn } = this.#context;
    const backlog = this.#waiting.get(connection) ?? new Backlog(this.#memory, turn.elapsedMs);
    const isRelease = this.#isRelease(request);
    if (!this.#currentRules().isEmpty && !isRelease) this.#limits.delayed(request, connection);
    backlog.push(request, isRelease);
    this.#idleVersion = -1;
    this.#waiting.set(connection, backlog);
    connection.isLimited = true;
    while (
      (backlog.isUrgent || this.#isShedding(connection, backlog)) &&
      this.#passFirst(connection, backlog)
    );
    this.#settle(connection, backlog);
    this.#retryAtMs = Math.min(this.#retryAtMs, turn.elapsedMs + RETRY_MS);
  }

  #shortageOf(request: Request, connection: Connection, ignoresRates: boolean): Shortage | undefined {
    if (this.#currentRules().isEmpty) return undefined;
    if (!isSentByLibrary(request)) return this.#limits.admit(request, connection, ignoresRates);
    this.#limits.join(connection);
    return undefined;
  }

  #isRelease(request: Request): boolean {
    return releasesEphemerals(request, this.#context.database.tree, this.#context.accessControl);
  }

  /** Passes on the waiting requests that have room now, or have waited too long. */
  tick(): void {
    this.#currentRules();
    const nowMs = this.#context.turn.elapsedMs;
    if (nowMs < this.#retryAtMs) return;
    let pauseMs = RETRY_MS;
    // The iteration reaches a connection again after it has been put back at the end.
    for (const [connection, backlog] of this.#waiting) {
      if (this.#passFirst(connection, backlog)) {
        pauseMs = CONTINUE_MS;
        this.#waiting.delete(connection);
        this.#waiting.set(connection, backlog);
      } else this.#settle(connection, backlog);
    }
    this.#retryAtMs = this.#waiting.size === 0 ? NEVER : nowMs + pauseMs;
  }

  #passFirst(connection: Connection, backlog: Backlog): boolean {
    const request = backlog.first;
    if (request === undefined || connection.phase === "closed") return false;
    if (connection.isOutputFull || connection.outstanding >= IN_FLIGHT_MAX) return false;
    const nowMs = this.#context.turn.elapsedMs;
    const waitMaxMs = connection.sessionTimeoutMs * WAIT_MAX;
    // The ephemeral of a delete may not have existed yet when the delete arrived.
    const isUrgent =
      backlog.isUrgent || (request.operation.type === OpCode.delete && this.#isRelease(request));
    const shortage = this.#shortageOf(
      request,
      connection,
      isUrgent || nowMs - backlog.firstSinceMs >= waitMaxMs,
    );
    if (shortage !== undefined) {
      const isCount = shortage.resource === "watches" || shortage.resource === "ephemerals";
      const isOverdue = isCount && nowMs - request.receivedAtMs >= waitMaxMs;
      if (!isUrgent && !isOverdue && !this.#isShedding(connection, backlog)) return false;
      this.#reject(request, connection, shortage);
    }
    backlog.shift(nowMs);
    // Some clients send no pings while they wait for replies.
    this.#context.connections.touch(connection);
    this.#pass(request, connection);
    return true;
  }

  /** Whether requests must fail to make room, because a ping or a lock release may be stuck in the socket. */
  #isShedding(connection: Connection, backlog: Backlog): boolean {
    const { database, turn } = this.#context;
    return (
      backlog.overflowMs(turn.elapsedMs) > connection.sessionTimeoutMs * WAIT_MAX &&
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

  /** Forgets a backlog that has ended, and reads from the connection unless its backlog is full. */
  #settle(connection: Connection, backlog: Backlog): void {
    const { outbox, pressure } = this.#context;
    if (connection.phase === "closed") {
      // A client may leave without waiting for the reply, and its locks must not last until the session expires.
      const close = backlog.drain().find(({ operation }) => operation.type === OpCode.closeSession);
      if (close !== undefined) this.#next.take(close);
    }
    if (backlog.first === undefined) {
      this.#waiting.delete(connection);
      connection.isLimited = false;
    }
    connection.isBacklogFull = backlog.isFull;
    if (connection.isBacklogFull) outbox.setReading(connection, true);
    else pressure.recheck(connection);
  }

  /** Removes and returns the waiting requests, when the role has ended. */
  takeWaiting(): Request[] {
    const requests = [...this.#waiting.values()].flatMap((backlog) => backlog.drain());
    for (const connection of this.#waiting.keys()) connection.isLimited = connection.isBacklogFull = false;
    this.#waiting.clear();
    return requests;
  }
}
