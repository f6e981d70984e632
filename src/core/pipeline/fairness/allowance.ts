import type { TrackedSession } from "../../session/session-tracker.ts";
import type { Connection } from "../connections/connection.ts";
import type { LimitRule } from "./limit-rules.ts";

/**
 * What one identity, address or subtree may still use under one rule. Each rate is a token bucket that holds one
 * second's worth. It may go into debt, because the size of a reply is known only afterwards.
 */
export class Allowance {
  readonly rule: LimitRule;
  /** Those whose watches and ephemerals count. Both are empty for a subtree. */
  readonly connections = new Set<Connection>();
  readonly sessions = new Set<TrackedSession>();
  /** What the admitted requests that are still unanswered may add. */
  readonly reserved = { watches: 0, ephemerals: 0 };
  requests: number;
  bytes: number;
  #filledAtMs: number;

  constructor(rule: LimitRule, nowMs: number) {
    this.rule = rule;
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

  refill(nowMs: number): void {
    const seconds = (nowMs - this.#filledAtMs) / 1000;
    if (seconds <= 0) return;
    const { requests, bytes } = this.rule.max;
    this.requests = Math.min(requests, this.requests + seconds * requests);
    this.bytes = Math.min(bytes, this.bytes + seconds * bytes);
    this.#filledAtMs = nowMs;
  }
}
