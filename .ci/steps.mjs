// The steps of .ci/run. A step starts when the steps in its `needs` and `after` have ended.
//
//   needs     steps that must have passed; otherwise this one fails without running
//   after     steps that must have ended, to limit the load or because both use a well-known port
//   report    the arguments that make the command write vitest's JSON report to a file

import { availableParallelism } from "node:os";

const vitestReport = (file) => ["--reporter=default", "--reporter=json", `--outputFile.json=${file}`];

const check = (script, after) => ({ command: ["npm", "run", script], needs: ["install"], after });
const suite = (script, after, ...args) => ({
  command: ["npm", "run", script, "--", ...args],
  report: vitestReport,
  needs: ["install"],
  after,
});

/** Skips a suite's `pre` script, which would repeat the build that `npm ci` ran. */
const prebuilt = (step) => ({ ...step, command: step.command.toSpliced(2, 0, "--ignore-scripts") });

/** For suites that run alongside another, using the CPU while that one waits. */
const HALF_THE_CORES = `--maxWorkers=${Math.ceil(availableParallelism() / 2)}`;

/** The step `package` runs the same pages. */
const WITHOUT_PAGES = "--exclude=test/docs/commands/quick-pages.test.ts";

/** These test pure code or the repository. `test` runs them, and GitHub's workflow does on every Node.js. */
const WITHOUT_PURE_CODE = ["property", "repo", "unit/core", "unit/sim"].map(
  (folder) => `--exclude=test/${folder}/**`,
);

export const STEPS = {
  peers: { command: ["node", "scripts/interop.mjs", "--install-only"], needs: ["install"] },
  install: { command: ["npm", "ci"] },
  typecheck: check("typecheck", []),
  lint: check("lint", []),
  api: check("api:check", ["lint"]),
  workflows: check("lint:workflows", ["api"]),
  test: prebuilt(suite("test", ["typecheck", "workflows"])),
  processes: prebuilt(suite("test:processes", ["test"], WITHOUT_PAGES)),
  releases: prebuilt(suite("test:releases", ["processes"])),
  newest: suite("test:newest", ["releases"], ...WITHOUT_PURE_CODE),
  interop: {
    command: ["npm", "run", "test:interop", "--", "--no-build"],
    report: (file) => ["--json", file],
    needs: ["install", "peers"],
    after: ["newest"],
  },
  simulation: suite("test:simulation", ["processes"], HALF_THE_CORES),
  package: suite("test:package", ["simulation", "newest"], HALF_THE_CORES),
  site: suite("test:site", ["package"], HALF_THE_CORES),
  drills: {
    command: ["npm", "run", "prove", "--", "drills", "--quick", "--jobs", "2"],
    needs: ["install", "peers"],
    after: ["site"],
  },
};
