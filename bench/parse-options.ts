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
  points: 2,
  kills: 1,
  changes: 1,
  apacheChanges: 1,
  restarts: 1,
};
const CLIENT_SIZES: Partial<Sizes> = { seconds: 0.5, warmup: 1, rounds: 9 };

function positive(isInteger: boolean): (text: string) => number {
  return (text) => {
    const value = Number(text);
    const isGood = Number.isFinite(value) && value > 0 && (!isInteger || Number.isInteger(value));
    if (!isGood) throw new InvalidArgumentError(`not a positive ${isInteger ? "integer" : "number"}`);
    return value;
  };
}

function commandOf(suite: SuiteName): Command {
  const notComparable = ["metrics", "cpuProf", "quick"];
  const list = SUITES[suite].map(({ name, title }) => `  ${name.padEnd(20)}${title}`).join("\n");
  const command = new Command("npm run bench --")
    .usage(`[${SUITE_NAMES.join("|")}] [workload...] [options]`)
    .description("Compares Menagerie with Apache ZooKeeper, side by side on the same workloads.")
    .argument("[workload...]", "names or groups; default all of the suite")
    .addHelpText("after", `\nWorkloads of the suite ${suite}:\n${list}`);
  for (const name of SIZE_NAMES) {
    const [usual, help] = SIZES[name];
    const parse = positive(name !== "seconds" && name !== "warmup");
    command.option(`${flagOf(name)} <n>`, help, parse, (suite === "client" && CLIENT_SIZES[name]) || usual);
  }
  return command
    .option("--quick", "one short round of everything, at small sizes")
    .addOption(
      new Option("--subject <name>", "which servers; all is Apache, the baseline and Menagerie")
        .choices(["apache", "menagerie", "both", "all"])
        .default("both"),
    )
    .addOption(
      new Option("--apache <line>", "3.8 from Debian or 3.9 from Maven")
        .choices(["3.8", "3.9"])
        .default("3.9"),
    )
    .option("--baseline <checkout>", "compare with another built checkout of Menagerie instead of Apache")
    .option("--metrics", "measure what all metrics and the Prometheus exporter cost", false)
    .option("--no-ceiling", "client: do not measure the bare client")
    .option("--no-build", "measure dist/ as it is")
    .option("--dir <path>", "where the servers keep their data; default .cache/bench")
    .option("--cpu-prof <dir>", "write CPU profiles of our servers and our client into this directory")
    .addOption(
      new Option("--store", "store each result and update docs/reference/performance.md").conflicts(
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
    .option("--render", "only update docs/reference/performance.md from the stored results");
}

function select(command: Command, suite: SuiteName): string[] {
  const all = SUITES[suite];
  const named = (text: string) =>
    all.filter(
      ({ name, group, title }) =>
        name === text || group === text || (suite === "client" && title.includes(text)),
    );
  const unknown = command.args.find((text) => named(text).length === 0);
  if (unknown !== undefined)
    command.error(`no workload "${unknown}"; there are ${all.map(({ name }) => name).join(", ")}`);
  const chosen = command.args.length === 0 ? all : command.args.flatMap(named);
  return all.filter((workload) => chosen.includes(workload)).map(({ name }) => name);
}

function subjectsOf(command: Command): SubjectName[] {
  const { subject, baseline, metrics } = command.opts();
  const hasBaseline = baseline !== undefined || metrics;
  if (subject === "both") return [hasBaseline ? "baseline" : "apache", "menagerie"];
  if (subject !== "all") return [subject];
  if (!hasBaseline) command.error("--subject all needs --baseline");
  return ["apache", "baseline", "menagerie"];
}

/** `client 0.5 9` is short for `client --seconds 0.5 --rounds 9`. */
function withClientFlags(args: readonly string[]): string[] {
  const rest = [...args];
  const flags = ["--seconds", "--rounds"].flatMap((flag) =>
    /^[\d.]+$/.test(rest[0] ?? "") ? [flag, rest.shift()!] : [],
  );
  return [...flags, ...rest];
}

/**
 * Parses the command-line args, without node and the script. Exits with a message on invalid args or a request for
 * help.
 */
export function parseOptions(args: readonly string[]): BenchOptions {
  const namedSuite = SUITE_NAMES.find((name) => name === args[0]);
  const suite = namedSuite ?? "standalone";
  const rest = args.slice(namedSuite === undefined ? 0 : 1);
  const command = commandOf(suite).parse(suite === "client" ? withClientFlags(rest) : rest, { from: "user" });
  const provided = command.opts();
  const subjects = subjectsOf(command);
  // The very large tree is compared with a smaller one, and rules with none, so they need no competitor.
  const isStorable =
    subjects.includes("menagerie") && (subjects.includes("apache") || ["scale", "rules"].includes(suite));
  if ((provided.store || provided.check) && (!isStorable || provided.apache !== "3.9")) {
    command.error(
      "stored results are ratios to Apache 3.9; leave out --subject and --apache, or use --subject all",
    );
  }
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
    apache: provided.apache,
    directory: provided.dir,
    cpuProfile: provided.cpuProf,
    baseline: provided.baseline,
    measuresMetrics: provided.metrics,
    ceiling: provided.ceiling,
    store: provided.store === true,
    check: provided.check === true,
    render: provided.render === true,
  };
}
