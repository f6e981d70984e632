// Tries mutants against the tests that reach them: the nearest and cheapest first.
import { readFileSync } from "node:fs";
import { hashOf, type Mutant } from "./mutants.ts";
import { notice, type PassedTest, type Trial, type TrialRunner } from "./trial.ts";

/** What is known so far. A test file is named with a hash of its text, so a resumed run tries a changed file again. */
export interface Progress {
  readonly surveys: Record<string, readonly PassedTest[]>;
  /** By mutant: the test that noticed it. */
  readonly noticed: Record<string, string>;
  /** By mutant: the batches that passed with it. */
  readonly tried: Record<string, string[]>;
}

/** What a campaign works with. */
export interface Campaign {
  readonly runner: TrialRunner;
  readonly tree: string;
  readonly progress: Progress;
  /** The processor time of the tests that one mutant may get from one circle of files. */
  readonly budgetMs: number;
  save(): void;
}

interface Batch {
  readonly key: string;
  readonly cpuMs: number;
  readonly trial: Trial;
}

const BATCH_MS = 300;
/** A test hangs if it needs this many times its usual time, and the margin on top. */
const HANG_FACTOR = 10;
const HANG_MARGIN_MS = 4000;

function batchesOf(mutant: Mutant, file: string, version: string, survey: readonly PassedTest[]): Batch[] {
  const left = survey.filter(({ reached }) => reached.includes(mutant.id)).sort((a, b) => a.cpuMs - b.cpuMs);
  const batches: Batch[] = [];
  while (left.length > 0) {
    const tests: string[] = [];
    let [cpuMs, idleMs] = [0, 0];
    do {
      const test = left.shift()!;
      tests.push(test.id);
      cpuMs += test.cpuMs;
      idleMs = Math.max(idleMs, test.idleMs);
    } while (left.length > 0 && cpuMs + left[0]!.cpuMs < BATCH_MS);
    const cpuMsMax = cpuMs * HANG_FACTOR + HANG_MARGIN_MS;
    const trial = {
      file,
      tests,
      mutant: mutant.id,
      cpuMsMax,
      idleMsMax: idleMs * HANG_FACTOR + HANG_MARGIN_MS,
    };
    batches.push({ key: `${version} ${batches.length}`, cpuMs, trial });
  }
  return batches;
}

/** Lower for a batch that is cheap and whose path shares words with the mutant's. */
function rankOf(mutant: Mutant, { trial, cpuMs }: Batch): number {
  const shared = new Set(mutant.file.split(/\W/).filter((word) => trial.file.includes(word)));
  return (cpuMs + 50) / 3 ** shared.size;
}

async function tryMutant(campaign: Campaign, mutant: Mutant, batches: Batch[]): Promise<void> {
  const tried = (campaign.progress.tried[mutant.id] ??= []);
  let spentMs = 0;
  for (const batch of batches.sort((a, b) => rankOf(mutant, a) - rankOf(mutant, b))) {
    if (spentMs > campaign.budgetMs) return;
    spentMs += batch.cpuMs;
    if (tried.includes(batch.key)) continue;
    const failure = await notice(campaign.runner, batch.trial);
    if (failure !== undefined) {
      campaign.progress.noticed[mutant.id] = `${batch.trial.file}: ${failure.text}`;
      return;
    }
    tried.push(batch.key);
  }
}

/** Runs `files` once to see which test reaches which place, then tries the mutants that are not noticed yet. */
export async function tryCircle(
  campaign: Campaign,
  mutants: readonly Mutant[],
  files: string[],
): Promise<void> {
  const { surveys, noticed } = campaign.progress;
  const alive = mutants.filter(({ id }) => noticed[id] === undefined);
  if (alive.length === 0) return;
  const versions = files.map((file) => ({
    file,
    version: `${file} ${hashOf(readFileSync(`${campaign.tree}/${file}`, "utf8"))}`,
  }));
  for (const { file, version } of versions) {
    if (version in surveys) continue;
    const { passed, failure } = await campaign.runner.run({ file, cpuMsMax: 300_000, idleMsMax: 30_000 });
    if (failure !== undefined)
      console.log(`Not used, since it fails without a mutant: ${file}: ${failure.text}`);
    surveys[version] = passed.filter(({ reached }) => reached.length > 0);
    campaign.save();
  }
  for (const mutant of alive) {
    const batches = versions.flatMap(({ file, version }) =>
      batchesOf(mutant, file, version, surveys[version]!),
    );
    await tryMutant(campaign, mutant, batches);
    campaign.save();
    const by = noticed[mutant.id]?.split(":")[0];
    if (by !== undefined)
      console.log(`${mutant.file}:${mutant.line} (${mutant.operator}) is noticed by ${by}`);
  }
}
