// npm run prove -- mutation: breaks the production code on purpose. docs/reliability/mutation.md describes it.
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { Command } from "commander";
import { wholeNumber } from "../reports/command.ts";
import { type Progress, tryCircle } from "./campaign.ts";
import { drawMutants, findMutants, type Mutant } from "./mutants.ts";
import { report } from "./report.ts";
import { makeScratchCopy } from "./scratch-copy.ts";
import { TestProcess } from "./test-process.ts";

const GUARDS_OF_DATA = ["src/core", "src/storage", "src/server/ensemble"];

/** The test files, from near to far. Only the survivors of one circle meet the next. */
const CIRCLES = [
  /^test\/(unit\/(core|storage|server|metrics)\/|fault\/.*(cuts|errors)|golden\/(?!shell|quorum-stream))/,
  /^test\/scenario\/(election|change-feed|client-suite|foreign-peers|quorum-security|admin-(ensemble|backup))/,
  /^test\/(property\/(?!client|config|protocol)|unit\/(history|backup|config)\/|simulation\/(repair|damage|disk))/,
];

const options = new Command("npm run prove -- mutation")
  .option("--seed <number>", "the seed of the draw", wholeNumber(1), 1)
  .option("--count <number>", "how many mutants to draw", wholeNumber(1), 120)
  .option("--budget <seconds>", "processor time of tests for one mutant in one circle", wholeNumber(1), 6)
  .option("--tests <pattern>", "use only the test files that match this regular expression")
  .option("--resume", "continue the last run with this seed, and try its survivors against changed tests")
  .option("--quick", "12 mutants of the watches, against their unit tests")
  .parse()
  .opts<{ seed: number; count: number; budget: number; tests?: string; resume?: true; quick?: true }>();

function filesUnder(directory: string, ending: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return names
    .filter((name) => name.endsWith(ending))
    .map((name) => `${directory}/${name}`)
    .sort();
}

function startingProgress(): Progress {
  if (!options.resume || !existsSync(progressFile)) return { surveys: {}, noticed: {}, tried: {} };
  const saved: Progress & { mutants: Mutant[] } = JSON.parse(readFileSync(progressFile, "utf8"));
  // The old surveys do not tell which tests reach a mutant that has joined the draw since.
  const isSameDraw = mutants.every(({ id }) => saved.mutants.some((old) => old.id === id));
  return isSameDraw ? saved : { ...saved, surveys: {}, tried: {} };
}

const places = (options.quick ? ["src/core/watch"] : GUARDS_OF_DATA)
  .flatMap((directory) => filesUnder(directory, ".ts"))
  .flatMap((file) => findMutants(file, readFileSync(file, "utf8")));
const mutants = drawMutants(places, options.seed, options.quick ? 12 : options.count);
console.log(`Seed ${options.seed} draws ${mutants.length} of ${places.length} possible mutants.`);

const progressFile = `.cache/proof/mutation-${options.quick ? "quick" : options.seed}.json`;
const progress = startingProgress();
const tree = makeScratchCopy(mutants);
const runner = new TestProcess(tree);
process.on("exit", () => {
  runner.stop();
  rmSync(tree, { recursive: true, force: true, maxRetries: 3 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(130));

const save = (): void => writeFileSync(progressFile, JSON.stringify({ ...progress, mutants }));
const campaign = { runner, tree, progress, budgetMs: options.budget * 1000, save };
const pattern = options.tests ?? (options.quick ? "unit/core/watch|watch-model" : undefined);
const testFiles = filesUnder("test", ".test.ts");
for (const circle of pattern === undefined ? CIRCLES : [new RegExp(pattern)]) {
  const files = testFiles.filter((file) => circle.test(file));
  console.log(`Trying ${files.length} test files.`);
  await tryCircle(campaign, mutants, files);
}
runner.stop();
process.exitCode = report(mutants, progress.noticed) ? 0 : 1;
