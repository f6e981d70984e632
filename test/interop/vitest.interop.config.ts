import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { PACKAGE_NAMES } from "../support/package-names.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { NATIVE_SOURCES } from "../support/suites/native-sources.ts";
import {
  DEV_TOOLS,
  FRESH_BUILD,
  filesOf,
  MODULE_CACHE,
  SHARED_PROCESS,
  WORKERS,
} from "../support/suites/suites.ts";

const root = REPOSITORY;

/** These load the Kerberos library, which keeps state for the life of its process. Each has a realm of its own. */
const KERBEROS = ["test/interop/sasl/*.test.ts", "test/interop/ensemble/quorum-security.test.ts"];

/**
 * These run one at a time after the other files, because they need free processors. One has a bound on the time of a
 * rejection, and the other writes about a gigabyte.
 */
const LAST = ["test/interop/reliability/limits.test.ts", "test/interop/reliability/memory-cap.test.ts"];

/** This file takes as long as a step may, so .ci/run has a step for each of its seeds. */
const JOBS = ["test/interop/apply/jobs.test.ts"];

const { include, exclude } = filesOf("interop");

/** Each file runs several servers, so memory sets a limit where cores do not. */
const maxWorkers = Math.min(WORKERS, 6);

function project(test: TestProjectInlineConfiguration["test"]): TestProjectInlineConfiguration {
  const timeouts = { testTimeout: 240_000, hookTimeout: 240_000 };
  return {
    extends: false,
    resolve: { alias: PACKAGE_NAMES },
    plugins: NATIVE_SOURCES,
    test: { root, exclude, ...SHARED_PROCESS, ...timeouts, ...MODULE_CACHE, maxWorkers, ...test },
  };
}

/** Real peers: servers, JVMs and native clients. Files run in parallel, so none may use a fixed port or path. */
export default defineConfig({
  resolve: { alias: PACKAGE_NAMES },
  plugins: NATIVE_SOURCES,
  test: {
    root,
    projects: [
      project({ name: "interop", include, exclude: [...exclude, ...KERBEROS, ...LAST, ...JOBS] }),
      project({ name: "jobs", include: JOBS }),
      project({ name: "kerberos", include: KERBEROS, isolate: true }),
      project({ name: "last", include: LAST, maxWorkers: 1, sequence: { groupOrder: 1 } }),
    ],
    globalSetup: [FRESH_BUILD, DEV_TOOLS, "test/support/servers/class-archives.ts"],
    ...MODULE_CACHE,
  },
});
