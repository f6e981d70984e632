import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { NO_EXTRA_CAS } from "../support/environment.ts";
import { RELEASES } from "../support/release/releases.ts";
import { NATIVE_SOURCES } from "../support/suites/native-sources.ts";
import {
  CPU_METER,
  FRESH_BUILD,
  filesOf,
  LOCAL_NETWORK,
  WORKER_FLAGS,
  WORKERS,
} from "../support/suites/suites.ts";
import { TIER } from "../support/suites/tiers.ts";
import { extractTests, ownTests, ROOT } from "./support/released-tests.ts";

const COMMON = {
  testTimeout: 60_000,
  hookTimeout: 60_000,
  env: NO_EXTRA_CAS,
  execArgv: WORKER_FLAGS,
  setupFiles: [LOCAL_NETWORK, CPU_METER],
};

/** The stored files of the released commits and, except in the tier `ci`, their tests, against today's build. */
export default defineConfig({
  test: {
    root: ROOT,
    globalSetup: [FRESH_BUILD],
    maxWorkers: WORKERS,
    projects: [
      ...(TIER === "ci" ? [] : RELEASES).map((release) => ({
        resolve: {
          alias: [
            { find: /^menagerie$/, replacement: join(ROOT, "dist/client.js") },
            { find: /^menagerie\/(\w+)$/, replacement: join(ROOT, "dist/$1.js") },
          ],
        },
        test: {
          ...COMMON,
          name: `release-${release.commit}`,
          // Vitest lists the test files before any global setup runs, so they are extracted here.
          root: extractTests(release),
          include: ownTests(release),
          // A few of these tests race with real time on a busy machine, and a released test cannot be corrected.
          retry: 1,
          setupFiles: [LOCAL_NETWORK, CPU_METER, join(ROOT, "test/releases/support/excepted.ts")],
          // Node loads the build unchanged, as it does for users.
          server: { deps: { external: [/\/dist\//] } },
        },
      })),
      { plugins: NATIVE_SOURCES, test: { ...COMMON, name: "stored", root: ROOT, ...filesOf("releases") } },
    ],
  },
});
