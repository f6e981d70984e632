import { inParallel } from "../../../src/base/concurrency.ts";
import type { DrillRunner } from "../drill-runner.ts";
import type { Shortfall } from "../results/compare.ts";
import { type DrillOutcome, FLAWLESS } from "../results/outcome.ts";
import { type DrillComparison, verdictText } from "../results/table.ts";
import { generatePlan } from "./generate.ts";
import { type DrillPlan, sourceOf } from "./plan.ts";
import { shrinkPlan } from "./shrink-plan.ts";

/** Shrinking preserves the first of these that a plan shows, so that a lost write does not shrink to a slow restart. */
const BY_SEVERITY: readonly Shortfall[] = [
  "destroyed",
  "intervention",
  "unserved",
  "sessions",
  "time",
  "error",
];

/**
 * Runs the drill of each seed, and prints those that fail as source code. Returns how many failed.
 * @param shrinkMs how long each of them is shrunk at most
 */
export async function searchSeeds(
  runner: DrillRunner,
  seeds: readonly number[],
  jobs: number,
  shrinkMs: number,
): Promise<number> {
  const failures = await inParallel(seeds, (seed) => trySeed(runner, seed, shrinkMs), jobs);
  const failed = failures.filter(Boolean).length;
  console.log(`${seeds.length - failed} of ${seeds.length} generated drills passed.`);
  return failed;
}

async function trySeed(runner: DrillRunner, seed: number, shrinkMs: number): Promise<boolean> {
  let plan = generatePlan(seed);
  const first = await compareIfWorse(runner, plan, plan.name, FLAWLESS);
  console.error(`${plan.name}: ${first === undefined ? "passed" : verdictText(first)}`);
  if (first === undefined || first.findings.length === 0) return false;

  let last = first;
  if (shrinkMs > 0) {
    const endMs = performance.now() + shrinkMs;
    const shortfall = BY_SEVERITY.find((each) => shows(first, each))!;
    let attempts = 0;
    plan = await shrinkPlan(plan, async (candidate) => {
      if (performance.now() > endMs) return false;
      const name = `${plan.name}/shrink-${++attempts}`;
      const comparison = await compareIfWorse(runner, candidate, name, last.apache, shortfall);
      if (comparison === undefined || !shows(comparison, shortfall)) return false;
      last = comparison;
      console.error(`${plan.name}: still fails with ${candidate.steps.length} steps`);
      return true;
    });
  }
  console.log(
    [...last.findings.map(({ text }) => `// ${text}`), `// Logs: ${last.name}`, sourceOf(plan)].join("\n"),
  );
  return true;
}

/** Runs a plan on Menagerie. The run on Apache, which costs more, follows only if ours was worse than `reference`. */
async function compareIfWorse(
  runner: DrillRunner,
  plan: DrillPlan,
  name: string,
  reference: DrillOutcome,
  shortfall?: Shortfall,
): Promise<DrillComparison | undefined> {
  const ours = await runner.run(name, plan, "menagerie");
  const { findings } = runner.judge(ours, reference);
  if (!findings.some((finding) => shortfall === undefined || finding.shortfall === shortfall))
    return undefined;
  const apache = await runner.run(name, plan, "apache");
  return { name, ours, apache, ...runner.judge(ours, apache) };
}

const shows = ({ findings }: DrillComparison, shortfall: Shortfall): boolean =>
  findings.some((finding) => finding.shortfall === shortfall);
