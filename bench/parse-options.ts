import { Command, InvalidArgumentError, Option } from "commander";
import {
  type BenchOptions,
  flagOf,
  SIZE_NAMES,
  SIZES,
  type Sizes,
  type SubjectName,
  type SuiteName,
} from "./options.ts";
import { SUITE_NAMES, SUITES } from "./suites/index.ts";

const QUICK = {
  seconds: 1,
  warmup: 1,
  rounds: 1,
  znodes: 100_000,
  sessions: 1000,
  kills: 1,
  changes: 1,
  apacheChanges: 1,
  restarts: 1,
  scale: 0.1,
};
const OWN_SIZES: Partial<Record<SuiteName, Partial<Sizes>>> = {
  headline: { rounds: 3, sessions: 1000, kills: 3 },
  features: { rounds: 1 },
};

function positive(isInteger: boolean): (text: string) => number {
  return (text) => {
    const value = Number(text);
    const isGood = Number.isFinite(value) && value > 0 && (!isInteger || Number.isInteger(value));
    if (!isGood) throw new InvalidArgumentError(`not a positive ${isInteger ? "integer" : "number"}`);
    return value;
  };
}

function commandOf(suite: SuiteName): Command {
  const notComparable = ["cpuProf", "quick"];
  const list = SUITES[suite].map(({ name, title }) => `  ${name.padEnd(20)}${title}`).join("\n");
  const command = new Command("npm run bench --")
    .usage(`[${SUITE_NAMES.join("|")}] [workload...] [options]`)
    .description("Compares Menagerie with Apache ZooKeeper, side by side on the same workloads.")
    .argument("[workload...]", "names or groups; default all of the suite")
    .addHelpText("after", `\nWorkloads of the suite ${suite}:\n${list}`);
  for (const name of SIZE_NAMES) {
    const [usual, help] = SIZES[name];
    const parse = positive(!["seconds", "warmup", "scale", "flushDelay"].includes(name));
    command.option(`${flagOf(name)} <n>`, help, parse, OWN_SIZES[suite]?.[name] ?? usual);
  }
  return command
    .option("--quick", "one short round of everything, at small sizes")
    .addOption(
      new Option("--subject <name>", "which servers; all is Apache, the baseline and Menagerie")
        .choices(["apache", "menagerie", "both", "all"])
        .default("both"),
    )
    .option("--baseline <checkout>", "compare with another built checkout of Menagerie instead of Apache")
    .option("--no-build", "measure dist/ as it is")
    .option("--dir <path>", "where the servers keep their data; default .cache/bench")
    .option("--cpu-prof <dir>", "write CPU profiles of our servers into this directory")
    .addOption(
      new Option("--store", "store each result and update the manual and the README").conflicts(
        notComparable,
      ),
    )
    .addOption(
      new Option("--check", "fail if a stored ratio has lost more than 15 %").conflicts([
        ...notComparable,
        "store",
        "baseline",
      ]),
    )
    .option("--render", "only update the manual and the README from the stored results");
}

function select(command: Command, suite: SuiteName): string[] {
  const all = SUITES[suite];
  const named = (text: string) => all.filter(({ name, group }) => name === text || group === text);
  const unknown = command.args.find((text) => named(text).length === 0);
  if (unknown !== undefined)
    command.error(`no workload "${unknown}"; there are ${all.map(({ name }) => name).join(", ")}`);
  const chosen = command.args.length === 0 ? all : command.args.flatMap(named);
  return all.filter((workload) => chosen.includes(workload)).map(({ name }) => name);
}

function subjectsOf(command: Command): SubjectName[] {
  const { subject, baseline } = command.opts();
  const hasBaseline = baseline !== undefined;
  if (subject === "both") return [hasBaseline ? "baseline" : "apache", "menagerie"];
  if (subject !== "all") return [subject];
  if (!hasBaseline) command.error("--subject all needs --baseline");
  return ["apache", "baseline", "menagerie"];
}

/**
 * Parses the command-line args, without node and the script. Exits with a message on invalid args or a request for
 * help.
 */
export function parseOptions(args: readonly string[]): BenchOptions {
  const namedSuite = SUITE_NAMES.find((name) => name === args[0]);
  const suite = namedSuite ?? "standalone";
  const rest = args.slice(namedSuite === undefined ? 0 : 1);
  const command = commandOf(suite).parse(rest, { from: "user" });
  const provided = command.opts();
  const subjects = subjectsOf(command);
  if ((provided.store || provided.check) && !(subjects.includes("menagerie") && subjects.includes("apache")))
    command.error("stored results are ratios to Apache; leave out --subject, or use --subject all");
  const pick = (names: readonly string[]) =>
    Object.fromEntries(names.map((name) => [name, provided[name]])) as Sizes;
  const givenSizes = pick(SIZE_NAMES.filter((name) => command.getOptionValueSource(name) === "cli"));
  return {
    ...pick(SIZE_NAMES),
    ...(provided.quick ? QUICK : {}),
    ...givenSizes,
    givenSizes,
    suite,
    workloads: select(command, suite),
    isSelection: namedSuite !== undefined || command.args.length > 0,
    subjects,
    directory: provided.dir,
    cpuProfile: provided.cpuProf,
    baseline: provided.baseline,
    store: provided.store === true,
    check: provided.check === true,
    render: provided.render === true,
  };
}
