import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { NO_EXTRA_CAS } from "./test/support/environment.ts";
import { PACKAGE_NAMES } from "./test/support/package-names.ts";
import { LongestFirst } from "./test/support/suites/longest-first.ts";
import { NATIVE_SOURCES } from "./test/support/suites/native-sources.ts";
import { filesOf, MODULE_CACHE, SHARED_PROCESS, WORKERS } from "./test/support/suites/suites.ts";

const WITH_PROGRAMS = { globalSetup: ["scripts/build/freshness.mjs"] };

/** Vitest does not pass `--exclude` on to projects. */
const EXCLUDED = process.argv.flatMap((arg) => /^--exclude=(.+)/.exec(arg)?.[1] ?? []);

/** Projects do not extend the root, because an inherited `maxWorkers` would override `--maxWorkers`. */
function project(test: TestProjectInlineConfiguration["test"]): TestProjectInlineConfiguration {
  return {
    resolve: { alias: PACKAGE_NAMES },
    plugins: NATIVE_SOURCES,
    test: {
      // Timeouts only end tests that hang. No test judges speed.
      testTimeout: 60_000,
      hookTimeout: 60_000,
      env: NO_EXTRA_CAS,
      ...SHARED_PROCESS,
      experimental: MODULE_CACHE,
      ...test,
      exclude: [...(test?.exclude ?? []), ...EXCLUDED],
    },
  };
}

/** The suites that need neither a network nor Java. See test/README.md. */
export default defineConfig({
  test: {
    projects: [
      project({ name: "unit", ...filesOf("unit") }),
      project({ name: "components", ...filesOf("components") }),
      project({ name: "integration", ...filesOf("integration"), ...WITH_PROGRAMS }),
      project({ name: "processes", ...filesOf("processes"), ...WITH_PROGRAMS }),
      // These only compute, so inlining pays, and CI runs them beside other suites.
      project({ name: "simulation", ...filesOf("simulation"), testTimeout: 300_000, execArgv: [] }),
    ],
    maxWorkers: WORKERS,
    sequence: { sequencer: LongestFirst },
    experimental: MODULE_CACHE,
  },
});
