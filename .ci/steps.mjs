// The steps of .ci/run and of GitHub's workflow. A step starts when the steps in its `needs` and `after` have ended.
//
//   needs         steps that must have passed; otherwise this one fails without running
//   after         steps that must have ended, to limit the load or because both use a well-known port
//   job           the job on GitHub that runs it, together with its `needs`
//   isPrivileged  whether it creates namespaces or mounts; both CIs deny that to the other steps
//   isFull        whether the step runs only with --full, or when it is named
//   report        the arguments that make the command write vitest's JSON report to a file

import { availableParallelism } from "node:os";

export const vitestReport = (file) => ["--reporter=default", "--reporter=json", `--outputFile.json=${file}`];
const scriptReport = (file) => ["--json", file];

const check = (script, after) => ({
  command: ["npm", "run", script],
  needs: ["build"],
  after,
  job: "sources",
});
const suite = (name, after, ...args) => ({
  command: ["npm", "run", `test:${name}`, "--", ...args],
  report: vitestReport,
  needs: ["build"],
  after,
  job: name,
});

/** For suites that run alongside another, using the CPU while that one waits. */
const HALF_THE_CORES = `--maxWorkers=${Math.ceil(availableParallelism() / 2)}`;
/** Leaves out the files that the step `quick` runs. */
const BEYOND_QUICK = "--mode=beyond-quick";
const PROVE = ["node", "scripts/with-recommended-node.mjs", "scripts/prove.mjs"];

export const STEPS = {
  install: { command: ["npm", "ci", "--ignore-scripts"] },
  build: { command: ["npm", "run", "build"], needs: ["install"] },
  peers: { command: ["node", "scripts/interop.mjs", "--install-only"], needs: ["install"] },
  typecheck: check("typecheck", []),
  lint: check("lint", []),
  api: check("api:check", ["lint"]),
  workflows: check("lint:workflows", ["api"]),
  shell: check("lint:shell", ["workflows"]),
  quick: {
    command: ["node", ".ci/first-run.mjs"],
    report: scriptReport,
    needs: ["install"],
    after: ["typecheck", "shell"],
    job: "sources",
  },
  unit: { ...suite("unit", ["quick"], BEYOND_QUICK), job: "sources" },
  integration: suite("integration", ["unit"], BEYOND_QUICK),
  releases: suite("releases", ["integration"]),
  newest: { ...suite("newest", ["releases"]), job: "releases" },
  threads: { ...suite("newest", ["newest"], "--variant=io-threads"), job: "releases" },
  "threads-24": { ...suite("newest", ["threads"], "--variant=io-threads", "--node=24"), job: "releases" },
  streams: { ...suite("newest", ["threads-24"], "--variant=plain-streams"), job: "releases" },
  macos: {
    command: ["node", ".ci/macos.mjs"],
    report: vitestReport,
    needs: ["build"],
    after: ["streams"],
    job: "releases",
  },
  interop: {
    ...suite("interop", ["macos"]),
    report: scriptReport,
    needs: ["build", "peers"],
    isPrivileged: true,
  },
  simulation: suite("simulation", ["unit"], HALF_THE_CORES),
  package: { ...suite("package", ["simulation", "newest"], HALF_THE_CORES), needs: ["build", "peers"] },
  site: { ...suite("site", ["package"], HALF_THE_CORES), needs: ["build", "peers"], job: "package" },
  // The drills compare downtimes, so they run alone and one at a time.
  drills: {
    command: [...PROVE, "drills", "--quick"],
    needs: ["build", "peers"],
    after: ["site", "interop"],
    job: "drills",
    isPrivileged: true,
  },
  links: {
    command: [...PROVE, "drills", "links", "latencies", "--out", ".cache/reliability/links"],
    needs: ["build", "peers"],
    after: ["drills"],
    job: "links",
    isPrivileged: true,
    isFull: true,
  },
  "catch-up": {
    command: [...PROVE, "drills", "catch-up", "--out", ".cache/reliability/catch-up"],
    needs: ["build", "peers"],
    after: ["links"],
    job: "links",
    isPrivileged: true,
    isFull: true,
  },
  scale: {
    command: [...PROVE, "drills", "scale", "--deadline", "120s", "--out", ".cache/reliability/scale"],
    needs: ["build", "peers"],
    after: ["catch-up"],
    job: "scale",
    isPrivileged: true,
    isFull: true,
  },
  power: {
    command: [...PROVE, "power", "--rounds", "3"],
    needs: ["build", "peers"],
    after: ["scale"],
    job: "power",
    isPrivileged: true,
    isFull: true,
  },
  soak: {
    command: [...PROVE, "soak"],
    needs: ["build"],
    after: ["power"],
    job: "soak",
    isPrivileged: true,
    isFull: true,
  },
  deployment: { ...suite("deployment", ["soak"]), isPrivileged: true, isFull: true },
};
