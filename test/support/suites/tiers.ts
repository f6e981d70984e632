import quick from "./quick-files.json" with { type: "json" };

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

/** The folders and files of test/ that only the full tier runs. Each comment names what covers the same in `ci`. */
export const FULL_TIER_ONLY: readonly string[] = [
  "docs/commands/quick-pages", // package/commands
  "scenario/ensemble/faults", // interop/ensemble/faults
  "interop/apply/guides", // interop/apply/install, scenario/ensemble/apply
  "interop/apply/incidents", // the same
  "interop/apply/jobs", // the same
  "interop/backup/point-in-time", // simulation/backup, scenario/backup
  "interop/client-library/apache", // interop/client-library/apache-3.9
  "interop/client-visible/random", // interop/differential
  "interop/clients/kazoo-suite", // interop/clients/kazoo, interop/recipes
  "interop/dashboard/wide-tree", // scenario/cli/wide-tree, interop/dashboard/pages
  "interop/doctor/migrate-charsets", // interop/doctor/migrate, interop/data-directory/charsets
  "interop/ensemble/proxy-discovery", // scenario/proxy/confirmed-members
  "interop/ensemble/rolling-replacement", // interop/doctor/migrate
  "interop/examples", // docs/examples
  "interop/feed/under-faults", // simulation/feed, interop/feed/real-callers
  "interop/reliability/command-memory", // unit/cli/process/memory-verdict
  "interop/reliability/linearizability", // the checkers of the simulator and of interop/ensemble
  "interop/reliability/memory-cap", // scenario/ensemble/memory-limit
  "interop/reliability/small-disk", // unit/storage/disk-room, unit/backup/locations/spare-data-disks
  "package/git-url", // package/packed, package/checkout
  "simulation/congested-seeds", // simulation/ensemble-modes
  // These test the checkers, the fuzzer and the mutation tool, and not the product.
  "simulation/planted-bugs",
  "unit/reliability/fuzz",
  "unit/reliability/mutation",
  // `ci` does not cover these: exhausted file descriptors, the single executable, Bun and Deno, the built site.
  "interop/reliability/limits",
  "interop/tools/executable",
  "package/runtimes",
  "site/browser",
];

const QUICK_FILES = new Set(quick.files);

/** Whether a tier runs this file, such as `test/unit/a.test.ts`. */
export function isInTier(file: string, tier: Tier): boolean {
  if (tier === "quick") return QUICK_FILES.has(file);
  const isBelow = (entry: string): boolean =>
    file === `test/${entry}.test.ts` || file.startsWith(`test/${entry}/`);
  return tier === "full" || !FULL_TIER_ONLY.some(isBelow);
}
