// Runs mutants against the tests that cover them, the nearest and cheapest first.
import type { Mutant } from "./mutants.ts";
import type { TestFileCoverage } from "./reach.ts";
import { notice, type Trial, type TrialRunner } from "./trial.ts";

/** What is known so far about the mutants of a run. */
export interface CampaignProgress {
  /** By mutant: the test that killed it. */
  readonly noticed: Record<string, string>;
  /** By mutant: the batches that passed with it. */
  readonly tried: Record<string, string[]>;
  /** The mutants that the first complete run killed. A resumed run never adds to them. */
  firstPass?: readonly string[];
}

/** The context of a campaign. */
export interface CampaignContext {
  readonly runner: TrialRunner;
  readonly progress: CampaignProgress;
  /** The CPU time budget of one mutant in one tier of test files. */
  readonly budgetMs: number;
  /** Whether a failure must repeat before it counts. Without that, a search for gaps takes a third of the time. */
  readonly confirms: boolean;
  save(): void;
}

interface Batch {
  readonly key: string;
  readonly cpuMs: number;
  readonly trial: Trial;
}

const BATCH_MS = 300;
/** A test counts as hung if it needs this many times its usual time, plus the margin. */
const HANG_FACTOR = 10;
const HANG_MARGIN_MS = 4000;

function batchesOf(mutant: Mutant, { file, version, passed }: TestFileCoverage): Batch[] {
  const left = passed.filter(({ reached }) => reached.includes(mutant.id)).sort((a, b) => a.cpuMs - b.cpuMs);
  const batches: Batch[] = [];
  while (left.length > 0) {
    const tests: string[] = [];
    let cpuMs = 0;
    let idleMs = 0;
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

async function tryMutant(campaign: CampaignContext, mutant: Mutant, batches: Batch[]): Promise<void> {
  const tried = (campaign.progress.tried[mutant.id] ??= []);
  let spentMs = 0;
  for (const batch of batches.sort((a, b) => rankOf(mutant, a) - rankOf(mutant, b))) {
    if (spentMs > campaign.budgetMs) return;
    spentMs += batch.cpuMs;
    if (tried.includes(batch.key)) continue;
    const failure = campaign.confirms
      ? await notice(campaign.runner, batch.trial)
      : (await campaign.runner.run(batch.trial)).failure;
    if (failure !== undefined) {
      campaign.progress.noticed[mutant.id] = `${batch.trial.file}: ${failure.text}`;
      return;
    }
    tried.push(batch.key);
  }
}

/** Tries `mutants` against the test files of `coverages`, and adds the outcomes to the campaign's progress. */
export async function tryTestGroup(
  campaign: CampaignContext,
  mutants: readonly Mutant[],
  coverages: readonly TestFileCoverage[],
): Promise<void> {
  const { noticed } = campaign.progress;
  for (const mutant of mutants) {
    const batches = coverages.flatMap((coverage) => batchesOf(mutant, coverage));
    await tryMutant(campaign, mutant, batches);
    campaign.save();
    const by = noticed[mutant.id]?.split(":")[0];
    const outcome = by === undefined ? "survives these tests" : `is noticed by ${by}`;
    console.log(`${mutant.file}:${mutant.line} (${mutant.operator}) ${outcome}`);
  }
}
