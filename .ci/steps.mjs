// The steps of .ci/run. A step starts when the steps in its `needs` and `after` have ended.
//
//   needs     steps that must have passed; otherwise this one fails without running
//   after     steps that must have ended, to limit the load or because both use a well-known port
//   isFull    whether the step runs only with --full, or when it is named
//   report    the arguments that make the command write vitest's JSON report to a file

import { availableParallelism } from "node:os";

const vitestReport = (file) => ["--reporter=default", "--reporter=json", `--outputFile.json=${file}`];

const check = (script, after) => ({ command: ["npm", "run", script], needs: ["build"], after });
const suite = (name, after, ...args) => ({
  command: ["npm", "run", `test:${name}`, "--", ...args],
  report: vitestReport,
  needs: ["build"],
  after,
});

/** For suites that run alongside another, using the CPU while that one waits. */
const HALF_THE_CORES = `--maxWorkers=${Math.ceil(availableParallelism() / 2)}`;

export const STEPS = {
  install: { command: ["npm", "ci", "--ignore-scripts"] },
  build: { command: ["npm", "run", "build"], needs: ["install"] },
  peers: { command: ["node", "scripts/interop.mjs", "--install-only"], needs: ["install"] },
  typecheck: check("typecheck", []),
  lint: check("lint", []),
  api: check("api:check", ["lint"]),
  workflows: check("lint:workflows", ["api"]),
  unit: suite("unit", ["typecheck", "workflows"]),
  integration: suite("integration", ["unit"]),
  releases: suite("releases", ["integration"]),
  newest: suite("newest", ["releases"]),
  interop: { ...suite("interop", ["newest"]), report: (file) => ["--json", file], needs: ["build", "peers"] },
  simulation: suite("simulation", ["unit"], HALF_THE_CORES),
  package: suite("package", ["simulation", "newest"], HALF_THE_CORES),
  site: suite("site", ["package"], HALF_THE_CORES),
  // The drills compare downtimes, so they run alone and one at a time.
  drills: {
    command: ["npm", "run", "prove", "--", "drills", "--quick"],
    needs: ["build", "peers"],
    after: ["site", "interop"],
  },
  deployment: { ...suite("deployment", ["drills"]), isFull: true },
};
