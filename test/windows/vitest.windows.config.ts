import { defineConfig } from "vitest/config";
import { REPOSITORY } from "../support/repository/root.ts";
import { filesOf, LOCAL_NETWORK } from "../support/suites/suites.ts";

/** Programs on Windows or Wine start slowly, so they run one at a time. */
export default defineConfig({
  test: {
    root: REPOSITORY,
    ...filesOf("windows"),
    setupFiles: [LOCAL_NETWORK],
    fileParallelism: false,
    testTimeout: 300_000,
    hookTimeout: 600_000,
  },
});
