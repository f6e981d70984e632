import { defineConfig } from "vitest/config";
import { NO_EXTRA_CAS } from "../support/environment.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { NATIVE_SOURCES } from "../support/suites/native-sources.ts";
import {
  CPU_METER,
  FRESH_BUILD,
  filesOf,
  LOCAL_NETWORK,
  WORKER_FLAGS,
  WORKERS,
} from "../support/suites/suites.ts";

/** What the released commits have stored, against today's build. */
export default defineConfig({
  plugins: NATIVE_SOURCES,
  test: {
    root: REPOSITORY,
    globalSetup: [FRESH_BUILD],
    maxWorkers: WORKERS,
    testTimeout: 60_000,
    hookTimeout: 60_000,
    env: NO_EXTRA_CAS,
    execArgv: WORKER_FLAGS,
    setupFiles: [LOCAL_NETWORK, CPU_METER],
    ...filesOf("releases"),
  },
});
