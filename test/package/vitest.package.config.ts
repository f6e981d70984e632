import { defineConfig } from "vitest/config";
import { REPOSITORY } from "../support/repository/root.ts";
import { LongestFirst } from "../support/suites/longest-first.ts";
import { CPU_METER, FRESH_BUILD, filesOf, LOCAL_NETWORK, WORKERS } from "../support/suites/suites.ts";

/** The package as a user gets it: packed, installed elsewhere, and run by the oldest and the newest Node. */
export default defineConfig({
  test: {
    root: REPOSITORY,
    ...filesOf("package"),
    globalSetup: [FRESH_BUILD, "test/package/support/prepare.ts"],
    setupFiles: [LOCAL_NETWORK, CPU_METER],
    maxWorkers: WORKERS,
    sequence: { sequencer: LongestFirst },
    // npm installs in them, and builds.
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
