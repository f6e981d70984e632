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

/** `npm test` selects its tier by vitest's mode. CI runs those files only once, so it adds the cases of its own tier. */
export const IS_QUICK_TIER = (TIER ?? process.env.TEST_MODE) === "quick";

/** Marks slow cases that repeat a quick test with another size, seed or input. */
export function fromCiTier<const T>(...cases: T[]): T[] {
  return IS_QUICK_TIER ? [] : cases;
}

/** The first tier of folders and files of test/. The most specific entry applies, and the default is `ci`. */
export const FIRST_TIER: Readonly<Record<Tier, readonly string[]>> = {
  quick: [
    "unit",
    "repo",
    "golden",
    "docs",
    "scenario/build",
    "scenario/client",
    "scenario/proxy",
    "scenario/recipes/live-config",
    "scenario/recipes/schema-input",
    "scenario/recipes/worker-queue",
    // The cheap files of folders that otherwise begin in `ci`.
    "property/export-rules",
    "property/recipes",
    "scenario/admin/dashboard-editing",
    "scenario/admin/http-api",
    "scenario/cli/find",
    "scenario/cli/import-file",
    "scenario/recipes/deleted-holds",
    "scenario/recipes/handover",
    "unit/backup/backups",
    "unit/backup/branches",
    "unit/doctor/commands",
    "unit/doctor/migrate-lock",
    "unit/doctor/migrate-settings",
    "unit/doctor/resource-log",
    "unit/doctor/rollout",
    "unit/history/commands",
    "unit/history/operations",
    "unit/testing/fault-proxy",
    "unit/testing/memory-disk",
    "unit/testing/memory-network",
    "unit/testing/test-time",
  ],
  // Parts of the quick folders that take several CPU seconds.
  ci: [
    "docs/commands",
    "docs/examples",
    "docs/recipe-pages",
    "golden/shell-session",
    "scenario/client/connections",
    "scenario/client/testing-examples",
    "scenario/proxy/tls-moves",
    "unit/backup",
    "unit/cli/apply/interruptions",
    "unit/cli/init-certificates",
    "unit/core/memory/memory-guard",
    "unit/core/pipeline/long-paths",
    "unit/core/zab/faults/lost-links",
    "unit/core/zab/faults/observers",
    "unit/core/zab/oracle-random",
    "unit/doctor",
    "unit/history",
    "unit/testing",
    "unit/transport/tls/scrypt-key",
    "unit/transport/tls/tls-endpoint",
  ],
  // Each comment names what covers the same behaviour in `ci`.
  full: [
    "docs/commands/quick-pages", // package/commands
    "scenario/ensemble/faults", // interop/ensemble/faults
    "interop/apply/guides", // interop/apply/install, scenario/ensemble/apply
    "interop/apply/incidents", // the same
    "interop/apply/jobs", // the same
    "interop/backup/point-in-time", // simulation/backup, scenario/backup
    "interop/client-library/apache", // interop/client-library/apache-3.9
    "interop/client-visible/random", // interop/differential
    "interop/clients/kazoo-suite", // interop/clients/kazoo, interop/recipes
    "interop/doctor/migrate-charsets", // interop/doctor/migrate, interop/data-directory/charsets
    "interop/ensemble/proxy-discovery", // scenario/proxy/confirmed-members
    "interop/ensemble/rolling-replacement", // interop/doctor/migrate
    "interop/examples", // docs/examples
    "interop/feed/under-faults", // simulation/feed, interop/feed/real-callers
    "interop/reliability/linearizability", // the checkers of the simulator and of interop/ensemble
    "interop/reliability/memory-cap", // scenario/ensemble/memory-limit
    "package/git-url", // package/packed, package/checkout
    "simulation/congested-seeds", // simulation/ensemble-modes
    // These test the checkers, the fuzzer and the mutation tool, and not the product.
    "simulation/planted-bugs",
    "unit/reliability/fuzz",
    "unit/reliability/mutation",
    "unit/reliability/mutation-changes",
    // `ci` does not cover these: exhausted file descriptors, the single executable, Bun and Deno, the built site.
    "interop/reliability/limits",
    "interop/tools/executable",
    "package/runtimes",
    "site/browser",
  ],
};

/** Whether a tier runs this file, such as `test/unit/a.test.ts`. */
export function isInTier(file: string, tier: Tier): boolean {
  const parts = file.replace(/^test\/|\.test\.ts$/g, "").split("/");
  const entries = parts.map((_, at) =>
    TIERS.find((each) => FIRST_TIER[each].includes(parts.slice(0, at + 1).join("/"))),
  );
  return TIERS.indexOf(entries.findLast(Boolean) ?? "ci") <= TIERS.indexOf(tier);
}
