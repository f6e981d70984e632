import type { Instant } from "../../../base/ports.ts";
import type { RulePolicy } from "./rule-policy.ts";

const RETRY_MS = 60_000;
const NONE: readonly string[] = [];

/**
 * Finds the znodes of expired rules, for a leader to delete. A rule must also have expired by the monotonic clock, so
 * that a jump of the wall clock destroys none.
 */
export class RuleReaper {
  readonly #rules: RulePolicy;
  readonly #wallOffsetMs: number;
  /** When each deletion that is under way may be proposed again. */
  readonly #retryAtMs = new Map<string, number>();

  constructor(rules: RulePolicy, startedAt: Instant) {
    this.#rules = rules;
    this.#wallOffsetMs = startedAt.wallMs - startedAt.elapsedMs;
  }

  /** The paths to delete now. Expired rules have no effect, so any later tick is early enough. */
  step({ elapsedMs }: Instant): readonly string[] {
    const { expired } = this.#rules.current;
    if (expired.length === 0) return NONE;
    for (const [path, atMs] of this.#retryAtMs) if (atMs <= elapsedMs) this.#retryAtMs.delete(path);
    const due = expired
      .filter(
        ({ path, stored }) =>
          stored!.expires! <= elapsedMs + this.#wallOffsetMs && !this.#retryAtMs.has(path),
      )
      .map(({ path }) => path);
    for (const path of due) this.#retryAtMs.set(path, elapsedMs + RETRY_MS);
    return due;
  }
}
