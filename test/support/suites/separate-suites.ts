import type { ViteUserConfig } from "vitest/config";
import { PACKAGE_NAMES } from "../package-names.ts";
import {
  CPU_METER,
  DEV_TOOLS,
  FRESH_BUILD,
  filesOf,
  LOCAL_NETWORK,
  MODULE_CACHE,
  type SuiteName,
  WORKERS,
} from "./suites.ts";

const SECRET_WATCH = "test/support/secret-watch.ts";

/** For suites in which each test continues with the installation that the previous one has left. */
const IN_ORDER = { bail: 1, reporters: ["verbose"] };

function suite(name: SuiteName, test: NonNullable<ViteUserConfig["test"]>): Record<string, ViteUserConfig> {
  return { [name]: { resolve: { alias: PACKAGE_NAMES }, test: { ...filesOf(name), ...test } } };
}

/** The suites that install or need other software, by their name in `vitest run --mode NAME`. */
export const SEPARATE_SUITES: Readonly<Record<string, ViteUserConfig>> = {
  ...suite("package", {
    globalSetup: [FRESH_BUILD, "test/package/support/prepare.ts"],
    setupFiles: [LOCAL_NETWORK, CPU_METER],
    maxWorkers: WORKERS,
    // npm installs in them, and builds.
    testTimeout: 600_000,
    hookTimeout: 600_000,
  }),
  ...suite("site", {
    globalSetup: [DEV_TOOLS],
    setupFiles: [LOCAL_NETWORK, CPU_METER],
    ...MODULE_CACHE,
    testTimeout: 120_000,
    // The first build of the site installs its dependencies.
    hookTimeout: 600_000,
  }),
  ...suite("applications", {
    globalSetup: ["test/applications/support/install.mjs"],
    setupFiles: [LOCAL_NETWORK, SECRET_WATCH],
    // Two cores are enough for one application at a time.
    fileParallelism: false,
    testTimeout: 900_000,
  }),
  ...suite("deployment", {
    ...IN_ORDER,
    globalSetup: [FRESH_BUILD, "test/deployment/support/prepare.mjs"],
    setupFiles: [LOCAL_NETWORK, SECRET_WATCH],
    maxWorkers: 2,
    testTimeout: 1_200_000,
    hookTimeout: 1_200_000,
  }),
  ...suite("kubernetes", {
    ...IN_ORDER,
    setupFiles: [SECRET_WATCH],
    // Draining the node affects every file.
    fileParallelism: false,
    testTimeout: 900_000,
    hookTimeout: 600_000,
  }),
  ...suite("windows", {
    globalSetup: [FRESH_BUILD],
    setupFiles: [LOCAL_NETWORK],
    // Programs start slowly on Windows and Wine.
    fileParallelism: false,
    testTimeout: 300_000,
    hookTimeout: 600_000,
  }),
};
