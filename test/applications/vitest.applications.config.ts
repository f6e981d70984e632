import { defineConfig } from "vitest/config";
import { PACKAGE_NAMES } from "../support/package-names.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { filesOf, LOCAL_NETWORK } from "../support/suites/suites.ts";

/** Real applications on an ensemble. One at a time, so that two cores are enough. */
export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  test: {
    root: REPOSITORY,
    ...filesOf("applications"),
    globalSetup: ["test/applications/support/install.mjs"],
    setupFiles: [LOCAL_NETWORK, "test/support/secret-watch.ts"],
    fileParallelism: false,
    testTimeout: 900_000,
  },
});
