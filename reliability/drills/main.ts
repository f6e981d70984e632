// The same operator on Menagerie and on Apache ZooKeeper. docs/internals/reliability/drills.md is the manual.
import { LAST_RELEASE } from "../../test/support/release/releases.ts";
import { proofCommand, seconds, wholeNumber } from "../reports/command.ts";
import { saveJson, saveText } from "../reports/files.ts";
import type { Drill } from "./drill.ts";
import { DrillRunner, performRun, RUN_FLAG } from "./drill-runner.ts";
import { generatePlan } from "./generator/generate.ts";
import { type DrillPlan, drillOf } from "./generator/plan.ts";
import { searchSeeds } from "./generator/search.ts";
import { namedDrills } from "./named-drills.ts";
import { TOLERANCE_MS } from "./results/compare.ts";
import { totalOf } from "./results/outcome.ts";
import { comparisonText, type DrillComparison, verdictText } from "./results/table.ts";
import { scheduleDrills } from "./schedule.ts";

/** Longer than `initLimit`, so that a product may abandon one attempt to form a quorum. */
const DEADLINE_SECONDS = 25;
/** A cloud volume. */
const FLUSH_MS = 2;

async function main(): Promise<number> {
  const command = proofCommand("drills")
    .argument("[names...]", "drills, or files of reliability/drills/named without .ts; default: all")
    .option("--list", "print the names and summaries, and run nothing")
    .option("--generate <n>", "run this many generated drills instead of the named ones", wholeNumber(1))
    .option("--seed <n>", "the seed of the first generated drill", wholeNumber(0), 1)
    .option("--no-shrink", "print a generated drill that fails as it is")
    .option("--shrink-for <time>", "stop shrinking a drill after this time (default: no limit)", seconds)
    .option("--subject <product>", "a commit, or the directory of a built checkout", ".")
    .option(
      "--jobs <n>",
      "how many drills run side by side, unless they need an idle machine",
      wholeNumber(1),
      1,
    )
    .option("--only <side>", "run on `menagerie` or `apache` alone, and print the raw result")
    .option(
      "--deadline <time>",
      `how long the operator waits for service (default: ${DEADLINE_SECONDS}s)`,
      seconds,
    )
    .option(
      "--tolerance <time>",
      `by how much a time may be worse (default: ${TOLERANCE_MS / 1000}s)`,
      seconds,
    )
    .option("--flush <ms>", "how long every flush takes at least", wholeNumber(0), FLUSH_MS)

    .option("--no-namespaces", "run all servers on loopback, even where namespaces are allowed")
    .parse();
  const options = command.opts();
  const { args: names } = command;
  if (![undefined, "menagerie", "apache"].includes(options.only))
    command.error("--only takes menagerie or apache.");

  const all = await namedDrills();
  const unknown = names.filter((name) => !all.some((drill) => drill.name === name || drill.topic === name));
  if (unknown.length > 0)
    command.error(`There is no drill named ${unknown.join(", ")}. --list prints the names.`);
  const drills = all.filter(({ name, topic, isQuick }) =>
    names.length > 0 ? names.includes(name) || names.includes(topic) : isQuick || !options.quick,
  );
  if (options.list) {
    for (const { topic, name, summary } of drills) console.log(`${topic}  ${name}  ${summary}`);
    return 0;
  }

  const runner = await DrillRunner.create(
    {
      subject: options.subject,
      out: options.out,
      flushMs: options.flush,
      namespaces: options.namespaces,
      deadlineMs: 1000 * (options.deadline ?? DEADLINE_SECONDS),
      toleranceMs: 1000 * (options.tolerance ?? TOLERANCE_MS / 1000),
    },
    options.generate === undefined ? drills.flatMap(({ releases = [] }) => releases) : [LAST_RELEASE],
  );
  const seeds = Array.from({ length: options.generate ?? 0 }, (_, index) => options.seed + index);
  if (options.only !== undefined) {
    const plans = new Map(seeds.map(generatePlan).map((plan) => [plan.name, plan]));
    const outcomes = await scheduleDrills(
      plans.size > 0 ? [...plans.values()].map(drillOf) : drills,
      async (drill) => {
        const outcome = await runner.run(
          drill.name,
          plans.get(drill.name) ?? drill.name,
          options.only,
          drill,
        );
        console.log(drill.name, JSON.stringify(outcome));
        return outcome;
      },
      options.jobs,
    );
    return Number(outcomes.some(({ error, unmet }) => error !== undefined || unmet.length > 0));
  }
  if (options.generate !== undefined) {
    const shrinkMs = options.shrink ? 1000 * (options.shrinkFor ?? Number.POSITIVE_INFINITY) : 0;
    return Number((await searchSeeds(runner, seeds, options.jobs, shrinkMs)) > 0);
  }
  const finished = new Map<string, DrillComparison>();
  const inOrder = (): DrillComparison[] => drills.flatMap(({ name }) => finished.get(name) ?? []);
  const compare = async (drill: Drill): Promise<void> => {
    const { name } = drill;
    const beganMs = performance.now();
    const comparison = await runner.compare(drill);
    const tookSeconds = Math.round((performance.now() - beganMs) / 1000);
    const details = comparison.findings.map(({ text }) => `\n  ${text}`).join("");
    console.error(
      `${name}: ${verdictText(comparison)} (${totalOf(comparison.ours.acknowledged)} writes, ${tookSeconds} s)${details}`,
    );
    finished.set(name, comparison);
    // Saved after each drill, so that an interrupted command leaves its results.
    saveJson(options.out, "comparisons", inOrder());
    saveText(options.out, "report.md", comparisonText(inOrder()));
  };
  await scheduleDrills(drills, compare, options.jobs);
  const comparisons = inOrder();
  console.log(
    `\n${comparisonText(comparisons)}\nThis report, the timelines and the servers' logs are in ${options.out}`,
  );
  return Number(comparisons.some(({ findings }) => findings.length > 0));
}

async function findDrill(source: string | DrillPlan): Promise<Drill> {
  return typeof source === "string"
    ? (await namedDrills()).find(({ name }) => name === source)!
    : drillOf(source);
}

if (process.argv[2] === RUN_FLAG) await performRun(process.argv[3]!, findDrill);
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
process.exit(await main());
