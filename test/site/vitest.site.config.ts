import { defineConfig } from "vitest/config";
import { filesOf } from "../support/suites/suites.ts";

/** The first build of the site installs its dependencies. */
export default defineConfig({
  test: {
    root: new URL("../..", import.meta.url).pathname,
    ...filesOf("site"),
    testTimeout: 120_000,
    hookTimeout: 600_000,
  },
});
