// The ages from which work counts as stalled. The dashboard's pages use this file too, so it must not depend on Node.js.
import { parseDuration } from "../base/duration.ts";
import type { Application } from "./types.ts";

/** An age for the applications at and below a path. */
export interface Threshold {
  readonly path: string;
  readonly ms: number;
}

const DEFAULTS_MS = {
  /** Of a due job, while none is taken. */
  waiting: 60_000,
  /** Of the lock of a job that is being worked on. */
  taken: 900_000,
  /** Of a scheduled job's last start. Its schedule is not stored, so only the operator knows a limit. */
  lastRun: Number.POSITIVE_INFINITY,
} as const;

export type ThresholdName = keyof typeof DEFAULTS_MS;
export type Thresholds = { readonly [Name in ThresholdName]?: readonly Threshold[] | undefined };

/** Parses `15m` or `/jobs/report=26h`. A bare number counts as seconds. */
export function parseThreshold(text: string): Threshold {
  const at = text.lastIndexOf("=");
  const path = at < 0 ? "/" : text.slice(0, at).trim();
  const ms = Math.round(parseDuration(text.slice(at + 1).trim(), 1000) ?? Number.NaN);
  if (Number.isSafeInteger(ms) && ms >= 1000 && /^(\/|(\/[^/]+)+)$/.test(path)) return { path, ms };
  throw new Error(
    "Write an age of at least a second, such as 15m, or a path and an age, such as /jobs/report=26h.",
  );
}

/** The threshold with the longest matching path applies, and the last of several with that path. */
export function thresholdMs(thresholds: Thresholds, name: ThresholdName, path: string): number {
  const matching = thresholds[name]?.filter((each) => isAtOrBelow(path, each.path));
  return matching?.sort((a, b) => a.path.length - b.path.length).at(-1)?.ms ?? DEFAULTS_MS[name];
}

/**
 * A warning for each threshold whose path matches none of the applications, and which therefore checks nothing.
 * @param root leaves out the thresholds outside this path
 */
export function unmatchedThresholds(
  { waiting = [], taken = [], lastRun = [] }: Thresholds,
  applications: readonly Application[],
  root = "/",
): string[] {
  const unmatched = (
    some: readonly Threshold[],
    noun: string,
    applies: (each: Application) => boolean,
  ): string[] =>
    [...new Set(some.map(({ path }) => path))]
      .filter((path) => path !== "/" && isAtOrBelow(path, root))
      .filter((path) => !applications.some((each) => applies(each) && isAtOrBelow(each.path, path)))
      .map((path) => `The threshold for ${path} matches no ${noun}`);
  return [
    ...unmatched([...waiting, ...taken], "queue that was found", ({ kind }) => kind === "queue"),
    ...unmatched(
      lastRun,
      "scheduled job that has run",
      (each) => each.kind === "job" && each.lastRun !== null,
    ),
  ];
}

function isAtOrBelow(path: string, root: string): boolean {
  return root === "/" || `${path}/`.startsWith(`${root}/`);
}
