import { defineConfig } from "vitest/config";
import { PACKAGE_NAMES } from "../support/package-names.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { FRESH_BUILD, filesOf, LOCAL_NETWORK } from "../support/suites/suites.ts";

/** The units under real systemd, and the image. */
export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  test: {
    root: REPOSITORY,
    ...filesOf("deployment"),
    globalSetup: [FRESH_BUILD, "test/deployment/support/prepare.mjs"],
    setupFiles: [LOCAL_NETWORK, "test/support/secret-watch.ts"],
    maxWorkers: 2,
    // Each test continues with the installation that the previous one has left.
    bail: 1,
    reporters: ["verbose"],
    testTimeout: 1_200_000,
    hookTimeout: 1_200_000,
  },
});
