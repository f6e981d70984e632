// npm run prove -- mutation: mutation testing of the production code. See docs/internals/reliability/checks.md.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Command, InvalidArgumentError, Option } from "commander";
import { isInTier, TIER } from "../../test/support/suites/tiers.ts";
import { seconds, wholeNumber } from "../reports/command.ts";
import { type CampaignProgress, tryTestGroup } from "./campaign.ts";
import { changedSince } from "./changes.ts";
import { drawMutants, hashOf, type Mutant } from "./mutants.ts";
import { coverageOf, type TestFileCoverage } from "./reach.ts";
import { report, reportUnreached, type Sample } from "./report.ts";
import {
  AREAS,
  type AreaName,
  FEATURE_AREAS,
  filesUnder,
  OVERLAPPING_AREAS,
  possibleMutants,
} from "./scope.ts";
import { makeScratchCopy } from "./scratch-copy.ts";
import { TestProcess } from "./test-process.ts";

interface Options {
  readonly area?: readonly AreaName[];
  readonly since?: (mutant: Mutant) => boolean;
  readonly confirm: boolean;
  readonly seed: number;
  readonly except?: readonly (readonly [seed: number, count: number])[];
  readonly count: number;
  readonly budget: number;
  readonly sample?: true;
  readonly all?: RegExp;
  readonly tests?: RegExp;
  readonly unreached?: true;
  readonly keepReach?: true;
  readonly resume?: true;
  readonly quick?: true;
}

function pattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw new InvalidArgumentError("Give a regular expression.");
  }
}

function areaNames(text: string): AreaName[] {
  const names = text.split(",");
  const overlapping = names.find((name) => OVERLAPPING_AREAS.includes(name));
  if (names.length > 1 && overlapping !== undefined)
    throw new InvalidArgumentError(`The area "${overlapping}" overlaps the others, so run it alone.`);
  if (names.every((name) => name in AREAS)) return names as AreaName[];
  throw new InvalidArgumentError(`Give some of ${Object.keys(AREAS).join(",")}.`);
}

function changedLines(commit: string): (mutant: Mutant) => boolean {
  try {
    return changedSince(commit);
  } catch {
    throw new InvalidArgumentError("Give a commit of this repository. A shallow clone may lack it.");
  }
}

function earlierDraws(text: string): number[][] {
  if (/^\d+:\d+(,\d+:\d+)*$/.test(text)) return text.split(",").map((draw) => draw.split(":").map(Number));
  throw new InvalidArgumentError("Give seeds, each with its count for one area, such as 1:40,2:20.");
}

const command = new Command("npm run prove -- mutation")
  .option("--area <names>", "the areas to mutate, separated by commas (default: all)", areaNames)
  .addOption(
    new Option("--since <commit>", "mutate only the lines changed since this commit")
      .argParser(changedLines)
      .conflicts("sample"),
  )
  .option("--seed <number>", "the seed of the draw", wholeNumber(1), 2)
  .option("--count <number>", "how many mutants to draw, in equal shares from the areas", wholeNumber(1), 120)
  .option("--except <draws>", "leave out the mutants of earlier draws, such as 1:40", earlierDraws)
  .option(
    "--budget <duration>",
    "processor time of tests for one mutant in one test group, in seconds or with a unit",
    seconds,
    6,
  )
  .option(
    "--all <pattern>",
    "instead of a draw, try all mutants whose operator, file:line or id matches",
    pattern,
  )
  .option("--sample", "instead of a draw, try the fixed sample of reliability/mutation/sample.json")
  .option("--tests <pattern>", "use only the test files that match this regular expression", pattern)
  .option("--no-confirm", "count the first failure as a kill; for finding gaps, not for a score")
  .option("--unreached", "try nothing, and list the places that no test runs through")
  .option("--keep-reach", "record which places a test reaches only for changed test files")
  .option("--resume", "continue the last run of these mutants, and try its survivors against changed tests")
  .option("--quick", "12 mutants of the watches, against their unit tests")
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));
const options = command.parse().opts<Options>();

function fixedSampleOf(area: AreaName): Sample {
  const ids: string[] = JSON.parse(readFileSync("reliability/mutation/sample.json", "utf8"))[area] ?? [];
  const mutants = places.get(area)!.filter(({ id }) => ids.includes(id));
  const gone = ids.filter((id) => !mutants.some((mutant) => mutant.id === id));
  if (gone.length > 0)
    console.log(`${area}: the code of ${gone.join(", ")} has changed. Replace them in sample.json.`);
  return { area, mutants };
}

function sampleOf(area: AreaName): Sample {
  const { all, seed, quick, count, except = [] } = options;
  const seen = new Set(except.flatMap((draw) => drawMutants(places.get(area)!, ...draw)));
  const own = places.get(area)!.filter((mutant) => !seen.has(mutant));
  if (all === undefined)
    return { area, mutants: drawMutants(own, seed, quick ? 12 : Math.ceil(count / areas.length)) };
  const matches = ({ operator, file, line, id }: Mutant) =>
    [operator, `${file}:${line}`, id].some((text) => all.test(text));
  return { area, mutants: own.filter(matches) };
}

function groupsOf(area: string): string[][] {
  const only = options.tests ?? (options.quick ? /unit\/core\/watch|watch-model/ : undefined);
  const groups = only === undefined ? AREAS[area as AreaName].tests : [only];
  return groups.map((group) => testFiles.filter((file) => group.test(file)));
}

async function coveragesOf(files: readonly string[]): Promise<TestFileCoverage[]> {
  const coverages: TestFileCoverage[] = [];
  for (const file of files)
    coverages.push(await coverageOf({ runner, tree, directory: reachDirectory }, file));
  return coverages;
}

async function tryMutants(): Promise<boolean> {
  const name =
    options.all === undefined ? `seed-${options.seed}-${options.count}` : hashOf(options.all.source);
  const path = `${cache}/${areas.join("-")}-${options.sample ? "sample" : name}${selection}.json`;
  const isResumed = options.resume && existsSync(path);
  const progress: CampaignProgress = isResumed
    ? JSON.parse(readFileSync(path, "utf8"))
    : { noticed: {}, tried: {} };
  const save = (): void => writeFileSync(path, JSON.stringify(progress));
  const campaign = { runner, progress, budgetMs: options.budget * 1000, confirms: options.confirm, save };
  const reasons = JSON.parse(readFileSync("reliability/mutation/reasons.json", "utf8"));
  for (const { area, mutants } of samples) {
    for (const files of groupsOf(area)) {
      // An equivalent mutant would run against every group.
      const alive = mutants.filter(({ id }) => !(id in progress.noticed || /^Equivalent:/.test(reasons[id])));
      if (alive.length === 0) break;
      const possible = places.get(area as AreaName)!.length;
      console.log(
        `${area}: trying ${alive.length} of ${possible} possible mutants against ${files.length} test files.`,
      );
      await tryTestGroup(campaign, alive, await coveragesOf(files));
    }
  }
  progress.firstPass ??= Object.keys(progress.noticed);
  save();
  console.log(`${path} lists the test that killed each mutant.`);
  return report(samples, progress, reasons, Math.min(...areas.map((area) => AREAS[area].scoreMin)));
}

const areas: readonly AreaName[] = options.quick
  ? ["durability"]
  : (options.area ?? (options.sample ? FEATURE_AREAS : ["all"]));
const isChosen = (mutant: Mutant): boolean =>
  (!options.quick || mutant.file.startsWith("src/core/watch/")) && (options.since?.(mutant) ?? true);
const places = new Map(areas.map((area) => [area, possibleMutants(AREAS[area]).filter(isChosen)]));
const allPlaces = [...places.values()].flat();
if (allPlaces.length === 0)
  command.error("No line that --since selects has a mutant. Give an earlier commit.");
const samples = areas.map(options.sample ? fixedSampleOf : sampleOf);
const testFiles = filesUnder("test", ".test.ts").filter((file) => isInTier(file, TIER ?? "ci"));
const usedFiles = [...new Set(areas.flatMap(groupsOf).flat())];
if (samples.every(({ mutants }) => mutants.length === 0))
  command.error("No mutant matches --all. Give an operator, a path under src/ or an id.");
if (usedFiles.length === 0) command.error("No test file matches --tests. Give a part of a path under test/.");

// A switch at every site of src/ would slow down all tests.
const plantsOnlyDrawn = options.sample || (areas.includes("all") && !options.unreached);
const planted = plantsOnlyDrawn ? samples.flatMap(({ mutants }) => mutants) : allPlaces;
// Recorded coverage and progress hold only for the mutants that were planted.
const selection =
  areas.includes("all") || options.since ? `-${hashOf(planted.map(({ id }) => id).join())}` : "";
const cache = `.cache/reliability/mutation${options.quick ? "-quick" : ""}`;
const reachDirectory = `${cache}/reach-${options.sample ? "sample-" : ""}${areas.join("-")}${selection}`;
if (!options.keepReach && !options.resume) rmSync(reachDirectory, { recursive: true, force: true });
const tree = makeScratchCopy(planted);
const runner = new TestProcess(tree);
process.on("exit", () => {
  runner.stop();
  rmSync(tree, { recursive: true, force: true, maxRetries: 3 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(130));

if (options.unreached) reportUnreached(allPlaces, await coveragesOf(usedFiles));
else process.exitCode = (await tryMutants()) ? 0 : 1;
runner.stop();
console.log(`The tests used ${Math.round(runner.spentMs / 1000)} s of processor time.`);
