import { readdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { REPOSITORY } from "../repository/root.ts";
import { FOLDERS_BY_TIER, isInTier, TIER, type Tier, tierOf } from "./tiers.ts";

interface TestFiles {
  readonly include: string[];
  readonly exclude: string[];
}

/** Each suite's folders of test/. test/README.md describes the suites, and how to run them. */
export const SUITES = {
  unit: ["unit", "repo", "golden", "property"],
  integration: ["end-to-end", "scenario", "fault", "docs"],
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

export type SuiteName = keyof typeof SUITES;

/** The test files in a suite's folders, such as `test/unit/a.test.ts`. */
export function allFilesOf(name: SuiteName): string[] {
  return SUITES[name].flatMap((folder) =>
    readdirSync(join(REPOSITORY, "test", folder), { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".test.ts"))
      .map((file) => `test/${folder}/${file.replaceAll("\\", "/")}`),
  );
}

/** The `include` and `exclude` of a suite in a tier. The files of `npm test` are a project of their own. */
export function filesOf(name: SuiteName, tier: Tier = TIER ?? "full"): TestFiles {
  return {
    include: SUITES[name].map((folder) => `test/${folder}/**/*.test.ts`),
    exclude: allFilesOf(name).filter((file) => tierOf(file) === "quick" || !isInTier(file, tier)),
  };
}

/** The `include` and `exclude` of `npm test`. */
export const QUICK_FILES: TestFiles = {
  include: FOLDERS_BY_TIER.quick.map((folder) => `test/${folder}/**/*.test.ts`),
  exclude: ["**/*.ci.test.ts", "**/*.full.test.ts"],
};

/** The global setup that rebuilds a stale dist/. */
export const FRESH_BUILD = join(REPOSITORY, "scripts/build/freshness.mjs");

/** The global setup that installs Playwright and axe. */
export const DEV_TOOLS = join(REPOSITORY, "scripts/dev-tools.mjs");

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
