import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { NO_EXTRA_CAS } from "./test/support/environment.ts";
import { PACKAGE_NAMES } from "./test/support/package-names.ts";
import { NATIVE_SOURCES } from "./test/support/suites/native-sources.ts";
import { SEPARATE_SUITES } from "./test/support/suites/separate-suites.ts";
import {
  FRESH_BUILD,
  filesOf,
  MODULE_CACHE,
  QUICK_FILES,
  SHARED_PROCESS,
  WORKERS,
} from "./test/support/suites/suites.ts";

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
      ...test,
    },
  };
}

/**
 * The projects are the tests that need neither a network nor Java, and `quick` is `npm test`. `--mode NAME` runs one of
 * the separate suites instead.
 */
export default defineConfig(
  ({ mode }) =>
    SEPARATE_SUITES[mode] ?? {
      test: {
        projects: [
          project({ name: "quick", ...QUICK_FILES, globalSetup: [FRESH_BUILD] }),
          project({ name: "unit", ...filesOf("unit") }),
          project({ name: "integration", ...filesOf("integration"), globalSetup: [FRESH_BUILD] }),
          // These only compute, so inlining pays.
          project({ name: "simulation", ...filesOf("simulation"), execArgv: [] }),
        ],
        maxWorkers: WORKERS,
        ...MODULE_CACHE,
      },
    },
);
