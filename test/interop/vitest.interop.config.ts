import { defineConfig } from "vitest/config";
import { PACKAGE_NAMES } from "../support/package-names.ts";
import { LongestFirst } from "../support/suites/longest-first.ts";
import { NATIVE_SOURCES } from "../support/suites/native-sources.ts";
import { filesOf, MODULE_CACHE, WORKERS } from "../support/suites/suites.ts";

/** Real peers: servers, JVMs and native clients. Files run in parallel, so none may use a fixed port or path. */
export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  plugins: NATIVE_SOURCES,
  test: {
    root: new URL("../..", import.meta.url).pathname,
    ...filesOf("interop"),
    globalSetup: ["test/interop/support/class-archives.ts"],
    setupFiles: ["test/support/secret-watch.ts"],
    // Each file runs several servers, so memory sets a limit where cores do not.
    maxWorkers: Math.min(WORKERS, 6),
    sequence: { sequencer: LongestFirst },
    experimental: MODULE_CACHE,
    testTimeout: 240_000,
    hookTimeout: 240_000,
  },
});
