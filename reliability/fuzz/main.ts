// npm run prove -- fuzz: feeds generated inputs to the parsers of untrusted bytes. See docs/internals/reliability/checks.md.
import { readFileSync, writeFileSync } from "node:fs";
import { Argument, Command } from "commander";
import { wholeNumber } from "../reports/command.ts";
import { addToCorpus, readCorpus } from "./corpus.ts";
import { PLAN } from "./plan.ts";
import { fuzz } from "./supervise.ts";

const DIRECTORY = ".cache/reliability/fuzz";
const HANG_MS = 10_000;

const command = new Command("npm run prove -- fuzz")
  .addArgument(new Argument("[targets...]", "all by default").choices(PLAN.map(({ name }) => name)))
  .option("--seed <number>", "the seed of the inputs", wholeNumber(1), 1)
  .option("--percent <number>", "the size of the run, in percent of a full one", wholeNumber(1), 100)
  .option("--quick", "1 % of the inputs, without the guidance by coverage")
  .option("--keep", "add findings, and inputs that reach new code, to the corpus that the unit tests replay")
  .option("--replay <file>", "read the input in this file instead of new ones")
  .parse();
const { seed, percent, quick, keep, replay } = command.opts<{
  seed: number;
  percent: number;
  quick?: true;
  keep?: true;
  replay?: string;
}>();

const total = { inputs: 0, findings: 0 };
for (const { file, name, inputs: full } of PLAN) {
  if (command.args.length > 0 && !command.args.includes(name)) continue;
  const inputs = replay === undefined ? Math.ceil((full * (quick ? 1 : percent)) / 100) : 0;
  const corpus = replay === undefined ? readCorpus(name) : [readFileSync(replay)];
  const before = process.cpuUsage();
  const result = await fuzz({
    file,
    name,
    seed,
    inputs,
    corpus,
    skipsCoverage: quick,
    hangMs: HANG_MS,
    directory: DIRECTORY,
  });
  const { user, system } = process.cpuUsage(before);
  console.log(
    `${name.padEnd(16)}${result.inputs.toLocaleString("en").padStart(10)} inputs, ` +
      `${result.kept.length} reached new code, ${((user + system) / 1e6).toFixed(1)} s of processor time`,
  );
  for (const [index, { kind, text, input }] of result.findings.entries()) {
    const path = `${DIRECTORY}/${name}-${seed}-${index}.input`;
    if (replay === undefined) writeFileSync(path, input);
    console.log(
      `  ${kind}: ${text}\n  To repeat it: npm run prove -- fuzz ${name} --replay ${replay ?? path}`,
    );
  }
  if (keep) addToCorpus(name, [...result.kept, ...result.findings.map(({ input }) => input)]);
  total.inputs += result.inputs;
  total.findings += result.findings.length;
}
console.log(`${total.inputs.toLocaleString("en")} inputs, ${total.findings} findings.`);
process.exitCode = total.findings === 0 ? 0 : 1;
