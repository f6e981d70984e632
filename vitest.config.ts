import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { NO_EXTRA_CAS } from "./test/support/environment.ts";
import { PACKAGE_NAMES } from "./test/support/package-names.ts";
import { LongestFirst } from "./test/support/suites/longest-first.ts";
import { NATIVE_SOURCES } from "./test/support/suites/native-sources.ts";
import { FRESH_BUILD, filesOf, MODULE_CACHE, SHARED_PROCESS, WORKERS } from "./test/support/suites/suites.ts";

/** Projects do not extend the root, because an inherited `maxWorkers` would override `--maxWorkers`. */
function project(test: TestProjectInlineConfiguration["test"]): TestProjectInlineConfiguration {
  return {
    resolve: { alias: PACKAGE_NAMES },
    plugins: NATIVE_SOURCES,
    test: {
      // Timeouts only end tests that hang. No test judges speed.
      testTimeout: 300_000,
      hookTimeout: 300_000,
      env: NO_EXTRA_CAS,
      ...SHARED_PROCESS,
      experimental: MODULE_CACHE,
      ...test,
    },
  };
}

/**
 * The suites that need neither a network nor Java. `--mode quick` selects the first tier (test/README.md), and
 * `--mode beyond-quick` the other files.
 */
export default defineConfig(({ mode }) => {
  const tier = mode === "quick" ? mode : undefined;
  const without = mode === "beyond-quick" ? "quick" : undefined;
  return {
    test: {
      projects: [
        project({ name: "unit", ...filesOf("unit", tier, without) }),
        project({
          name: "integration",
          ...filesOf("integration", tier, without),
          globalSetup: [FRESH_BUILD],
        }),
        // These only compute, so inlining pays.
        project({ name: "simulation", ...filesOf("simulation", tier), execArgv: [] }),
      ],
      maxWorkers: WORKERS,
      sequence: { sequencer: LongestFirst },
      experimental: MODULE_CACHE,
    },
  };
});
