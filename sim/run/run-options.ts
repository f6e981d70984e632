import { availableParallelism } from "node:os";
import { Command, Option } from "commander";
import { parseDuration } from "../../src/base/duration.ts";
import { KNOWN_BUGS, type KnownBug, PLANTED_BUGS } from "../bugs/planted-bugs.ts";
import { MATRIX_CASES } from "../damage/matrix.ts";
import type { ScriptedClusterOptions } from "../damage/scripted-cluster.ts";
import { MODE_NAMES, type ModeName } from "../modes/mode.ts";
import type { Selection } from "../recovery/recovery-command.ts";
import { SHAPE_NAMES, type ShapeName } from "../shapes/shape.ts";
import { type EnsembleRun, runEnsemble } from "./ensemble-run.ts";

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
  "late-expiry",
  "fenced-connection",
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

interface SimOptions {
  readonly seed?: string;
  readonly seeds: string;
  readonly from: string;
  readonly jobs: string;
  readonly servers: string;
  readonly shape?: string;
  readonly faults: string;
  readonly mode?: string;
  readonly foreign?: true;
  readonly logDir?: true;
  readonly snapshotInterval?: true;
  readonly memory?: true;
  readonly moves?: true;
  readonly bug?: string;
  readonly updateSeeds?: true;
  readonly outcomes?: true;
  readonly matrix?: true;
  readonly recovery?: true;
  readonly everyStep?: true;
  readonly allOrders?: true;
  readonly bounds: string;
  readonly case?: string;
  readonly only?: string;
  readonly every: string;
  readonly selfJoin?: true;
  readonly operator?: true;
  readonly availability?: true;
  readonly quiet?: true;
}

/** The parsed command-line options. */
export const values: SimOptions = new Command("npm run sim --")
  .option("--seed <n>", "one run with a readable trace")
  .option("--seeds <n>", "runs of this many seeds, starting at --from", "100")
  .option("--from <n>", "the first seed of --seeds; after Ctrl-C the summary shows where to resume", "1")
  .option("--jobs <n>", "threads that run seeds of --seeds side by side", String(availableParallelism()))
  .option("--servers <n>", "voting servers: 3 or 5", "3")
  .option(
    "--shape <name>",
    `how the ensemble is set up, instead of the seed's choice: ${SHAPE_NAMES.join(", ")}`,
  )
  .option("--faults <duration>", "how long faults last, in seconds or with a unit", "20")
  .option("--mode <name>", `instead of the one that the seed chooses: ${MODE_NAMES.join(", ")}`)
  .option("--foreign", "leaders treat all learners as Apache servers")
  .option("--log-dir", "servers keep their logs in a dataLogDir of their own")
  .option("--snapshot-interval", "servers delay snapshots, as with snapshot.minInterval")
  .addOption(new Option("--rest").hideHelp().implies({ snapshotInterval: true }))
  .option("--memory", "servers have a small treeMemoryLimit, and a client fills and empties the tree")
  .option("--moves", "sessions move between servers without a connection loss")
  .option(
    "--bug <name>",
    `with a planted bug: ${[...PLANTED_BUGS.keys()].join(", ")}. "all" runs each at its known seed, or else at ` +
      "the first of --seeds seeds at which a checker fails",
  )
  .option(
    "--update-seeds",
    "replaces the known seeds that no longer detect their bugs, in the sources; with --bug, only that one",
  )
  .option("--outcomes", "only checkers of what clients and histories show, not of each step that leads there")
  .option(
    "--matrix",
    `all ${MATRIX_CASES} ways to damage four log entries on three servers; --seed varies damage and timing`,
  )
  .option(
    "--recovery",
    "all combinations of wiped, copied, older, damaged and absent members; --seed varies ids and timing",
  )
  .option("--every-step", "a fault after each step of an election, a sync, a transfer and a change of epoch")
  .option("--all-orders", "searches every order of events on three state machines, within --bounds")
  .option(
    "--bounds <list>",
    "changes the bounds of --all-orders, such as writes=1,timeouts=1,states=2000000",
    "",
  )
  .option(
    "--case <case>",
    `one case with a readable trace: 0 to ${MATRIX_CASES - 1} for --matrix, or a name such as ` +
      "torn,lagging,wiped/late for --recovery and 3/election/lagging/kill/2/late/7 for --every-step, or a trace of --all-orders",
  )
  .option("--only <regex>", "only the cases of --recovery or --every-step whose names match")
  .option("--every <n>", "only every nth case of --recovery or --every-step", "1")
  .option(
    "--self-join",
    "servers with member.seeds create an ensemble, grow, shrink and lose disks; with --seed or --seeds",
  )
  .option("--operator", "an operator mixes up, empties and restores directories; with --seed or --seeds")
  .option("--availability", "compares sessions and outages with plain Zab's; with --seed or --seeds")
  .option("--quiet", "--seed without its trace")
  .parse()
  .opts<SimOptions>();

/** Returns an option as a positive integer, and throws if it is not one. */
export function number(name: "seed" | "seeds" | "from" | "jobs" | "servers" | "every"): number {
  const value = Number(values[name]);
  if (!Number.isInteger(value) || value < 1)
    throw new Error(`--${name} ${values[name]} must be a whole number above 0`);
  return value;
}

function faultsMs(): number {
  const ms = Math.round(parseDuration(values.faults) ?? Number(values.faults) * 1000);
  if (!Number.isInteger(ms) || ms < 1)
    throw new Error(`--faults ${values.faults} must be a duration above 0, such as 20, 20s or 2m`);
  return ms;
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

/** The cases of `--recovery` or `--every-step` to run. */
export function recoverySelection(): Selection {
  return { name: values.case, only: new RegExp(values.only ?? ""), every: number("every") };
}

/** The options that apply to `--matrix`, `--recovery` and `--every-step`. */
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
    faultsMs: faultsMs(),
    isForeign: values.foreign === true,
    hasLogDirectory: values.logDir === true,
    hasSnapshotInterval: values.snapshotInterval === true,
    movesSessions: values.moves === true,
    hasMemoryLimit: values.memory === true,
    ...(values.outcomes ? { checks: (name: string) => OUTCOMES.has(name) } : {}),
    ...(values.mode === undefined ? {} : { mode: modeNamed(values.mode) }),
    ...(bug === undefined ? {} : { bug: bugOf(bug) }),
    ...(isTraced ? { write: (line: string) => void process.stdout.write(`${line}\n`) } : {}),
  });
}
