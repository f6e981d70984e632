import { defineConfig } from "vitest/config";
import { PACKAGE_NAMES } from "../support/package-names.ts";

/** Real applications on an ensemble. One at a time, so that two cores are enough. */
export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  test: {
    root: new URL("../..", import.meta.url).pathname,
    include: ["test/applications/**/*.test.ts"],
    globalSetup: ["test/applications/support/install.mjs"],
    setupFiles: ["test/support/secret-watch.ts"],
    fileParallelism: false,
    testTimeout: 900_000,
  },
});
