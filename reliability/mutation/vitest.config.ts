import { defineConfig } from "vitest/config";
import { PACKAGE_NAMES } from "../../test/support/package-names.ts";
import { NATIVE_SOURCES } from "../../test/support/suites/native-sources.ts";

export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  plugins: NATIVE_SOURCES,
  cacheDir: ".cache/vite",
  test: {
    // Vitest starts a worker only for a file. The runner takes over before it loads this one.
    include: ["reliability/mutation/trial.ts"],
    runner: "reliability/mutation/warm-runner.mjs",
    isolate: false,
    silent: true,
    testTimeout: 120_000,
    hookTimeout: 20_000,
    execArgv: ["--max-old-space-size=1500"],
    fsModuleCache: true,
    fsModuleCachePath: ".cache/modules",
  },
});
