/** `npm test`, `.ci/run` and `.ci/run --full`. Each tier includes the earlier ones. See test/README.md. */
export const TIERS = ["quick", "ci", "full"] as const;

export type Tier = (typeof TIERS)[number];

/** The tier that TEST_TIER names. Without it, any file can run, with the cases of `ci`. */
export const TIER = process.env.TEST_TIER as Tier | undefined;
if (TIER !== undefined && !TIERS.includes(TIER))
  throw new Error(`TEST_TIER must be one of ${TIERS.join(", ")}, not "${TIER}"`);

export const IS_FULL_TIER = TIER === "full";

/** Marks cases that repeat a test with another version, size or seed, or that test only Apache. */
export function inFullTier<const T>(...cases: T[]): T[] {
  return IS_FULL_TIER ? cases : [];
}

/** Returns all cases of a sweep in the full tier, and otherwise every nth, beginning with the first. */
export function sampleInCi<T>(every: number, cases: readonly T[]): T[] {
  return cases.filter((_, at) => IS_FULL_TIER || at % every === 0);
}

/** The folders of test/ whose tier is not `ci`. */
export const FOLDERS_BY_TIER = {
  quick: [
    "end-to-end",
    "golden",
    "repo",
    "unit/protocol",
    "unit/core/election",
    "unit/core/operations",
    "unit/core/quorum",
    "unit/core/session",
    "unit/core/watch",
    "unit/core/zab/leader",
    "unit/core/zab/learner",
  ],
  full: ["applications", "deployment", "interop", "kubernetes", "site", "windows"],
} as const;

/** The first tier that runs a file: the one in its name, as in `test/unit/a.full.test.ts`, or else its folder's. */
export function tierOf(file: string): Tier {
  const isBelow = (folder: string): boolean => file.startsWith(`test/${folder}/`);
  if (file.endsWith(".full.test.ts")) return "full";
  if (file.endsWith(".ci.test.ts")) return "ci";
  if (FOLDERS_BY_TIER.quick.some(isBelow)) return "quick";
  return FOLDERS_BY_TIER.full.some(isBelow) ? "full" : "ci";
}

export function isInTier(file: string, tier: Tier): boolean {
  return TIERS.indexOf(tierOf(file)) <= TIERS.indexOf(tier);
}
