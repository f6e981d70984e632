// npm run prove -- mutation: mutation testing of the production code. See docs/internals/reliability/mutation.md.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Command, InvalidArgumentError } from "commander";
import { seconds, wholeNumber } from "../reports/command.ts";
import { type CampaignProgress, tryTestGroup } from "./campaign.ts";
import { drawMutants, hashOf, type Mutant } from "./mutants.ts";
import { coverageOf, type TestFileCoverage } from "./reach.ts";
import { report, reportUnreached } from "./report.ts";
import { filesUnder, possibleMutants, TEST_GROUPS } from "./scope.ts";
import { makeScratchCopy } from "./scratch-copy.ts";
import { TestProcess } from "./test-process.ts";

interface Options {
  readonly seed: number;
  readonly count: number;
  readonly budget: number;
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

const command = new Command("npm run prove -- mutation")
  .option("--seed <number>", "the seed of the draw", wholeNumber(1), 2)
  .option("--count <number>", "how many mutants to draw", wholeNumber(1), 200)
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
  .option("--tests <pattern>", "use only the test files that match this regular expression", pattern)
  .option("--unreached", "try nothing, and list the places that no test runs through")
  .option("--keep-reach", "record which places a test reaches only for changed test files")
  .option("--resume", "continue the last run of these mutants, and try its survivors against changed tests")
  .option("--quick", "12 mutants of the watches, against their unit tests")
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2));
const options = command.parse().opts<Options>();

function chosenMutants(): Mutant[] {
  const { all, seed, quick, count } = options;
  if (all === undefined) return drawMutants(places, seed, quick ? 12 : count);
  return places.filter(({ operator, file, line, id }) =>
    [operator, `${file}:${line}`, id].some((text) => all.test(text)),
  );
}

function chosenGroups(): string[][] {
  const only = options.tests ?? (options.quick ? /unit\/core\/watch|watch-model/ : undefined);
  const files = filesUnder("test", ".test.ts");
  return (only === undefined ? TEST_GROUPS : [only]).map((group) => files.filter((file) => group.test(file)));
}

async function coveragesOf(files: readonly string[]): Promise<TestFileCoverage[]> {
  const coverages: TestFileCoverage[] = [];
  for (const file of files)
    coverages.push(await coverageOf({ runner, tree, directory: reachDirectory }, file));
  return coverages;
}

async function tryMutants(): Promise<boolean> {
  const name =
    options.all === undefined ? `seed-${options.seed}-${mutants.length}` : hashOf(options.all.source);
  const path = `${cache}/${name}.json`;
  const isResumed = options.resume && existsSync(path);
  const progress: CampaignProgress = isResumed
    ? JSON.parse(readFileSync(path, "utf8"))
    : { noticed: {}, tried: {} };
  const save = (): void => writeFileSync(path, JSON.stringify(progress));
  const campaign = { runner, progress, budgetMs: options.budget * 1000, save };
  for (const files of groups) {
    const alive = mutants.filter(({ id }) => !(id in progress.noticed));
    if (alive.length === 0) break;
    console.log(
      `Trying ${alive.length} of ${places.length} possible mutants against ${files.length} test files.`,
    );
    await tryTestGroup(campaign, alive, await coveragesOf(files));
  }
  progress.firstPass ??= Object.keys(progress.noticed);
  save();
  console.log(`${path} lists the test that killed each mutant.`);
  return report(mutants, progress, JSON.parse(readFileSync("reliability/mutation/reasons.json", "utf8")));
}

const places = possibleMutants().filter(({ file }) => !options.quick || file.startsWith("src/core/watch/"));
const mutants = chosenMutants();
const groups = chosenGroups();
if (mutants.length === 0)
  command.error("No mutant matches --all. Give an operator, a path under src/ or an id.");
if (groups.flat().length === 0)
  command.error("No test file matches --tests. Give a part of a path under test/.");

const cache = `.cache/reliability/mutation${options.quick ? "-quick" : ""}`;
const reachDirectory = `${cache}/reach`;
if (!options.keepReach && !options.resume) rmSync(reachDirectory, { recursive: true, force: true });
const tree = makeScratchCopy(places);
const runner = new TestProcess(tree);
process.on("exit", () => {
  runner.stop();
  rmSync(tree, { recursive: true, force: true, maxRetries: 3 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(130));

if (options.unreached) reportUnreached(places, await coveragesOf(groups.flat()));
else process.exitCode = (await tryMutants()) ? 0 : 1;
runner.stop();
console.log(`The tests used ${Math.round(runner.spentMs / 1000)} s of processor time.`);
