import { defineConfig } from "vitest/config";
import { REPOSITORY } from "../support/repository/root.ts";
import { CPU_METER, filesOf, LOCAL_NETWORK, MODULE_CACHE } from "../support/suites/suites.ts";

/** The first build of the site installs its dependencies. */
export default defineConfig({
  test: {
    root: REPOSITORY,
    ...filesOf("site"),
    setupFiles: [LOCAL_NETWORK, CPU_METER],
    experimental: MODULE_CACHE,
    testTimeout: 120_000,
    hookTimeout: 600_000,
  },
});
