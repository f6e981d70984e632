import { availableParallelism } from "node:os";
import { CHEAP_COMPILER } from "../environment.ts";

/** A set of test files, chosen by folder. */
export interface Suite {
  /** Folders of test/. A subfolder that another suite names belongs to that suite. */
  readonly folders: readonly string[];
  /** The npm script that runs it. */
  readonly script: string;
}

/** Modules whose tests need real servers, sockets or child processes. They are too slow for the inner loop. */
const UNITS_WITH_IO = [
  "unit/actions",
  "unit/backup",
  "unit/doctor",
  "unit/history",
  "unit/testing",
  "unit/transport/tls",
] as const;

/** Every suite. test/README.md describes them, and test/repo/suites.test.ts checks that no file is left out. */
export const SUITES = {
  unit: { folders: ["unit", "repo"], script: "test" },
  components: { folders: ["golden", "property", ...UNITS_WITH_IO], script: "test" },
  integration: { folders: ["scenario", "fault", "docs"], script: "test" },
  processes: {
    folders: [
      "scenario/admin",
      "scenario/cli",
      "scenario/data",
      "scenario/ensemble",
      "scenario/recipes",
      "scenario/security",
      "scenario/server",
      "docs/commands",
    ],
    script: "test:processes",
  },
  simulation: { folders: ["simulation"], script: "test:simulation" },
  package: { folders: ["package"], script: "test:package" },
  site: { folders: ["site"], script: "test:site" },
  releases: { folders: ["releases"], script: "test:releases" },
  interop: { folders: ["interop"], script: "test:interop" },
  applications: { folders: ["applications"], script: "test:applications" },
  kubernetes: { folders: ["kubernetes"], script: "test:kubernetes" },
  windows: { folders: ["windows"], script: "test:windows" },
} as const satisfies Record<string, Suite>;

/** The `include` and `exclude` of a suite's vitest configuration. */
export function filesOf(name: keyof typeof SUITES): { include: string[]; exclude: string[] } {
  const { folders }: Suite = SUITES[name];
  const nested = Object.values<Suite>(SUITES)
    .flatMap((suite) => suite.folders)
    .filter((other) => folders.some((folder) => other.startsWith(`${folder}/`)));
  return {
    include: folders.map((folder) => `test/${folder}/**/*.test.ts`),
    exclude: nested.map((folder) => `test/${folder}/**`),
  };
}

/** One worker more than there are cores, because tests also wait for sockets, disks and processes. */
export const WORKERS = availableParallelism() + 1;

/** Keeps transformed sources between runs, and shares them among suites. Entries are keyed by content. */
export const MODULE_CACHE = { fsModuleCache: true, fsModuleCachePath: ".cache/vitest" };

/** Test files share their worker's process, because loading and compiling the sources costs more than most files do. */
export const SHARED_PROCESS = {
  isolate: false,
  execArgv: CHEAP_COMPILER,
  setupFiles: [
    "test/support/suites/cpu-meter.ts",
    "test/support/suites/global-state.ts",
    "test/support/secret-watch.ts",
  ],
};
