import { defineConfig } from "vitest/config";
import { PACKAGE_NAMES } from "./test/support/package-names.ts";
import { LongestFirst } from "./test/support/suites/longest-first.ts";
import { filesOf, MODULE_CACHE, WORKERS } from "./test/support/suites/suites.ts";

/** For files that change no global state: they share a process, so each worker loads the sources once. */
const SHARED = { isolate: false };
const ISOLATED = { globalSetup: ["test/support/suites/bundle-once.ts"] };

/** The suites that need neither a network nor Java. See test/README.md. */
export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  test: {
    projects: [
      { extends: true, test: { name: "unit", ...filesOf("unit"), ...SHARED } },
      { extends: true, test: { name: "components", ...filesOf("components"), ...SHARED } },
      { extends: true, test: { name: "integration", ...filesOf("integration"), ...ISOLATED } },
      { extends: true, test: { name: "processes", ...filesOf("processes"), ...ISOLATED } },
      // These only compute, and CI runs them beside other suites.
      {
        extends: true,
        test: { name: "simulation", ...filesOf("simulation"), ...SHARED, testTimeout: 300_000 },
      },
    ],
    // Timeouts only end tests that hang. No test judges speed.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    setupFiles: ["test/support/secret-watch.ts"],
    maxWorkers: WORKERS,
    sequence: { sequencer: LongestFirst },
    experimental: MODULE_CACHE,
  },
});
