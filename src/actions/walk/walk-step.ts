// The dashboard's pages use this file too, so it must not depend on Node.js.

/** One step of a walk through a subtree. The counts are totals so far. */
export interface WalkStep<T> {
  readonly found: readonly T[];
  readonly visited: number;
  readonly denied: number;
}
