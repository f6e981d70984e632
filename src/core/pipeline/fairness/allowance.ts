import { WAIT_MAX } from "../../../protocol/flow-control.ts";
import type { Rule } from "../../access/rules/rule.ts";
import type { ActiveRule } from "../../access/rules/rule-set.ts";
import type { TrackedSession } from "../../session/session-tracker.ts";
import type { Connection } from "../connections/connection.ts";

/** The time in which the largest shared debt is paid off. */
const DEBT_MS = 1000;

/**
 * What one identity, address, session or subtree may still use under one rule. Each rate is a token bucket that holds one
 * second's worth. It may go into debt by as much, because the size of a reply is known only afterwards. Any further
 * debt delays only the connection that has caused it.
 */
export class Allowance<Source extends Rule = ActiveRule> {
  readonly rule: Source;
  /** Those whose watches and ephemerals count. Both are empty for a subtree. */
  readonly connections = new Set<Connection>();
  readonly sessions = new Set<TrackedSession>();
  /** What the admitted requests that are still pending may add. */
  readonly reserved = { watches: 0, ephemerals: 0 };
  /** Whether it limits watches or ephemerals. */
  readonly hasCounts: boolean;
  requests: number;
  bytes: number;
  #filledAtMs: number;
  /** The latest time in {@link #owesUntilMs}, which saves most lookups. */
  #anyOwesUntilMs = 0;
  readonly #owesUntilMs = new WeakMap<Connection, number>();

  constructor(rule: Source, nowMs: number) {
    this.rule = rule;
    this.hasCounts = Number.isFinite(Math.min(rule.max.watches, rule.max.ephemerals));
    this.requests = rule.max.requests;
    this.bytes = rule.max.bytes;
    this.#filledAtMs = nowMs;
  }

  /** Whether it is back in its initial state, so that it can be forgotten. */
  get isUnused(): boolean {
    const { requests, bytes } = this.rule.max;
    return (
      this.connections.size + this.sessions.size === 0 && this.requests === requests && this.bytes === bytes
    );
  }

  /** Whether one request of this size can be paid for without any debt. */
  hasRoomFor(bytes: number, nowMs: number): boolean {
    if (nowMs > this.#filledAtMs) this.refill(nowMs);
    return this.requests >= 1 && this.bytes >= bytes && nowMs >= this.#anyOwesUntilMs;
  }

  /** Pays for a request for which {@link hasRoomFor} holds. */
  take(bytes: number): void {
    this.requests--;
    this.bytes -= bytes;
  }

  /** The rate that keeps the connection from sending a request now, if any. */
  exhaustedRate(connection: Connection, nowMs: number): "requests" | "bytes" | undefined {
    this.refill(nowMs);
    if (this.requests < 1) return "requests";
    if (this.bytes < 1) return "bytes";
    if (nowMs >= (this.#owesUntilMs.get(connection) ?? 0)) return undefined;
    return this.rule.max.bytes === Number.POSITIVE_INFINITY ? "requests" : "bytes";
  }

  spend(connection: Connection, requests: number, bytes: number, nowMs: number): void {
    const { max } = this.rule;
    this.refill(nowMs);
    this.requests -= requests;
    this.bytes -= bytes;
    if (this.requests >= 0 && this.bytes >= 0) return;
    const excessMs = Math.max(excessMsOf(this.requests, max.requests), excessMsOf(this.bytes, max.bytes));
    if (excessMs === 0) return;
    this.requests = Math.max(this.requests, -max.requests);
    this.bytes = Math.max(this.bytes, -max.bytes);
    const fromMs = Math.max(this.#owesUntilMs.get(connection) ?? 0, nowMs + DEBT_MS);
    const untilMs = Math.min(fromMs + excessMs, nowMs + connection.sessionTimeoutMs * WAIT_MAX);
    this.#owesUntilMs.set(connection, untilMs);
    this.#anyOwesUntilMs = Math.max(this.#anyOwesUntilMs, untilMs);
  }

  refill(nowMs: number): void {
    const seconds = (nowMs - this.#filledAtMs) / 1000;
    if (seconds <= 0) return;
    const { requests, bytes } = this.rule.max;
    this.requests = Math.min(requests, this.requests + seconds * requests);
    this.bytes = Math.min(bytes, this.bytes + seconds * bytes);
    this.#filledAtMs = nowMs;
  }
}

/** How long a rate takes to pay off the part of a debt that exceeds the bound. */
function excessMsOf(balance: number, perSecond: number): number {
  return balance < -perSecond ? (-balance / perSecond) * 1000 - DEBT_MS : 0;
}
