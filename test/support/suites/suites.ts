import { readdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { REPOSITORY } from "../repository/root.ts";
import { isInTier, TIER, type Tier } from "./tiers.ts";

/** Each suite's folders of test/. `npm run test:NAME` runs a suite, and test/README.md describes it. */
export const SUITES = {
  unit: ["unit", "repo", "golden", "property"],
  integration: ["scenario", "fault", "docs"],
  simulation: ["simulation"],
  package: ["package"],
  site: ["site"],
  releases: ["releases"],
  interop: ["interop"],
  applications: ["applications"],
  deployment: ["deployment"],
  kubernetes: ["kubernetes"],
  windows: ["windows"],
} as const;

/**
 * The `include` and `exclude` of a suite's vitest configuration.
 * @param without an earlier tier whose files are left out
 */
export function filesOf(
  name: keyof typeof SUITES,
  tier: Tier = TIER ?? "full",
  without?: Tier,
): { include: string[]; exclude: string[] } {
  const folders = SUITES[name].map((folder) => `test/${folder}`);
  const files = folders.flatMap((folder) =>
    readdirSync(join(REPOSITORY, folder), { recursive: true, encoding: "utf8" }).map(
      (file) => `${folder}/${file.replaceAll("\\", "/")}`,
    ),
  );
  const runs = (file: string): boolean => isInTier(file, tier) && !(without && isInTier(file, without));
  return {
    include: folders.map((folder) => `${folder}/**/*.test.ts`),
    exclude: files.filter((file) => file.endsWith(".test.ts") && !runs(file)),
  };
}

/** The global setup that rebuilds a stale dist/. */
export const FRESH_BUILD = join(REPOSITORY, "scripts/build/freshness.mjs");

export const LOCAL_NETWORK = join(REPOSITORY, "test/support/suites/local-network.ts");

export const CPU_METER = join(REPOSITORY, "test/support/suites/cpu-meter.ts");

/** For test workers, in which inlining costs more CPU time than it saves. Server processes never get this flag. */
export const WORKER_FLAGS = ["--no-turbo-inlining"];

/** One worker more than there are cores, because tests also wait for sockets, disks and processes. */
export const WORKERS = availableParallelism() + 1;

/** Keeps transformed sources between runs, and shares them among suites. Entries are keyed by content. */
export const MODULE_CACHE = { fsModuleCache: true, fsModuleCachePath: ".cache/vitest" };

/** Test files share their worker's process, because loading and compiling the sources costs more than most files do. */
export const SHARED_PROCESS = {
  isolate: false,
  execArgv: WORKER_FLAGS,
  setupFiles: [
    CPU_METER,
    "test/support/suites/global-state.ts",
    "test/support/suites/io-threads.ts",
    LOCAL_NETWORK,
    "test/support/secret-watch.ts",
  ],
};
