import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { KNOWN_BUGS, type KnownBug, PLANTED_BUGS } from "../bugs/planted-bugs.ts";
import { MATRIX_CASES } from "../damage/matrix.ts";
import type { ScriptedClusterOptions } from "../damage/scripted-cluster.ts";
import { MODE_NAMES, type ModeName } from "../modes/mode.ts";
import type { Selection } from "../recovery/recovery-command.ts";
import { SHAPE_NAMES, type ShapeName } from "../shapes/shape.ts";
import { type EnsembleRun, runEnsemble } from "./ensemble-run.ts";

/** What `--help` prints. */
export const USAGE = `npm run sim -- [options]
  --seed N       one run with a readable trace
  --seeds N      runs of N seeds, from --from (default 1) on; default 100
  --from N       the first seed of --seeds; after Ctrl-C the summary says where to resume
  --jobs N       threads that run seeds of --seeds side by side, default one per processor
  --servers N    voting servers: 3 (default) or 5
  --shape NAME   how the ensemble is set up, instead of the seed's choice: ${SHAPE_NAMES.join(", ")}
  --faults S     seconds of faults, default 20
  --mode NAME    instead of the one that the seed chooses: ${MODE_NAMES.join(", ")}
  --foreign      leaders take all learners for servers of Apache
  --log-dir      servers keep their logs in a dataLogDir of their own
  --rest         servers put snapshots off, as with snapshot.minInterval
  --memory       servers have a small treeMemoryLimit, and a client fills and empties the tree
  --bug NAME     with a planted bug: ${[...PLANTED_BUGS.keys()].join(", ")}
  --bug all      each of them at its known seed, or else at the first of --seeds seeds at which a checker fails
  --update-seeds replaces the known seeds that no longer detect their bugs, in the sources; with --bug, only that one
  --outcomes     only checkers of what clients and histories show, not of each step that leads there
  --matrix       all ${MATRIX_CASES} ways to damage four log entries on three servers; --seed varies damage and timing
  --case N       only this case of --matrix, from 0 to ${MATRIX_CASES - 1}, with a readable trace
  --recovery     all combinations of wiped, copied, older, damaged and absent members; --seed varies ids and timing
  --case NAME    only this case of --recovery, such as torn,lagging,wiped/late, with a readable trace
  --only REGEX   only the cases of --recovery whose names match
  --every N      only every Nth case of --recovery
  --self-join    servers with member.seeds create an ensemble, grow, shrink and lose disks; with --seed or --seeds
  --quiet        --seed without its trace`;

/** The checkers of outcomes that a user would notice or that cannot be repaired. */
const OUTCOMES: ReadonlySet<string> = new Set([
  "committed-order",
  "leader-completeness",
  "one-leader",
  "startable",
  "alive",
  "digest",
  "sessions",
  "expiry",
  "session-order",
  "own-writes",
  "exactly-once",
  "request-order",
  "session-safety",
  "watch-order",
  "read-only",
  "local-sessions",
  "client-order",
  "steady",
  "phantoms",
  "same-trees",
  "acknowledged-writes",
  // The other checkers need the history that this one builds. It fails only if the logs contradict each other.
  "log-agreement",
]);

/** The parsed command-line options. */
export const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "100" },
    from: { type: "string", default: "1" },
    jobs: { type: "string", default: String(availableParallelism()) },
    servers: { type: "string", default: "3" },
    faults: { type: "string", default: "20" },
    shape: { type: "string" },
    mode: { type: "string" },
    bug: { type: "string" },
    matrix: { type: "boolean", default: false },
    recovery: { type: "boolean", default: false },
    "self-join": { type: "boolean", default: false },
    only: { type: "string", default: "" },
    every: { type: "string", default: "1" },
    case: { type: "string" },
    foreign: { type: "boolean", default: false },
    "log-dir": { type: "boolean", default: false },
    memory: { type: "boolean", default: false },
    rest: { type: "boolean", default: false },
    outcomes: { type: "boolean", default: false },
    "update-seeds": { type: "boolean", default: false },
    quiet: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});

/** Returns an option as a positive integer, and throws if it is not one. */
export function number(name: "seed" | "seeds" | "from" | "jobs" | "servers" | "faults" | "every"): number {
  const value = Number(values[name]);
  if (!Number.isInteger(value) || value < 1)
    throw new Error(`--${name} ${values[name]} must be a whole number above 0`);
  return value;
}

function shapeNamed(name: string): ShapeName {
  const shape = SHAPE_NAMES.find((known) => known === name);
  if (shape === undefined) throw new Error(`no shape is called ${name}; there are ${SHAPE_NAMES.join(", ")}`);
  return shape;
}

/** The bug that `--bug` names, or else all. */
export function selectedBugs(): readonly KnownBug[] {
  return values.bug === undefined || values.bug === "all" ? KNOWN_BUGS : [bugOf(values.bug)];
}

function bugOf(name: string): KnownBug {
  const bug = PLANTED_BUGS.get(name);
  if (bug === undefined)
    throw new Error(`no bug is called ${name}; there are ${[...PLANTED_BUGS.keys()].join(", ")}`);
  return bug;
}

function modeNamed(name: string): ModeName {
  const mode = MODE_NAMES.find((known) => known === name);
  if (mode === undefined) throw new Error(`no mode is called ${name}; there are ${MODE_NAMES.join(", ")}`);
  return mode;
}

/** The value of `--case`, if it is given. */
export function matrixCase(): number | undefined {
  if (values.case === undefined) return undefined;
  if (/^\d+$/.test(values.case) && Number(values.case) < MATRIX_CASES) return Number(values.case);
  throw new Error(`--case ${values.case} must be a whole number from 0 to ${MATRIX_CASES - 1}`);
}

/** The cases of `--recovery` to run. */
export function recoverySelection(): Selection {
  return { name: values.case, only: new RegExp(values.only), every: number("every") };
}

/** The options that apply to `--matrix` and `--recovery`. */
export function matrixOptions(): ScriptedClusterOptions {
  return {
    seed: values.seed === undefined ? 1 : number("seed"),
    bug: values.bug === undefined ? undefined : bugOf(values.bug),
    write: values.case === undefined || values.quiet ? undefined : console.log,
  };
}

/** Runs one seed with the command-line options. */
export async function run(seed: number, isTraced: boolean, bug = values.bug): Promise<EnsembleRun> {
  return await runEnsemble({
    seed,
    servers: number("servers"),
    ...(values.shape === undefined ? {} : { shape: shapeNamed(values.shape) }),
    faultsMs: number("faults") * 1000,
    isForeign: values.foreign,
    hasLogDirectory: values["log-dir"],
    hasSnapshotInterval: values.rest,
    hasMemoryLimit: values.memory,
    ...(values.outcomes ? { checks: (name: string) => OUTCOMES.has(name) } : {}),
    ...(values.mode === undefined ? {} : { mode: modeNamed(values.mode) }),
    ...(bug === undefined ? {} : { bug: bugOf(bug) }),
    ...(isTraced ? { write: (line: string) => void process.stdout.write(`${line}\n`) } : {}),
  });
}
