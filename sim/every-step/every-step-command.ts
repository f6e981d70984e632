import type { Selection } from "../recovery/recovery-command.ts";
import { caseName, caseNamed, casesOf, faultName, SCENES, type Scene, sceneName } from "./cases.ts";
import { countSteps, runStepCase, type StepOptions } from "./step-run.ts";

const EXAMPLES_MAX = 8;

export interface SceneResult {
  readonly steps: number;
  readonly passed: number;
  readonly exempt: number;
  /** Each has the name of its case and the reason. */
  readonly failures: readonly string[];
  /** The longest outage of a healthy majority, and of one that needs an emptied member. */
  readonly outageMs: number;
  readonly emptiedOutageMs: number;
}

/** Runs the selected cases of one scene. */
export async function runScene(
  scene: Scene,
  options: StepOptions,
  { only, every }: Omit<Selection, "name">,
): Promise<SceneResult> {
  const steps = await countSteps(scene, options);
  const result = { steps, passed: 0, exempt: 0, failures: [] as string[], outageMs: 0, emptiedOutageMs: 0 };
  const matching = casesOf(scene, steps).filter((each) => only.test(faultName(each)));
  // The offset differs for each fault and victim, so that a sample has every step.
  const selected = matching.filter(({ step }, at) => (step + 7 * Math.floor(at / steps)) % every === 0);
  for (const each of selected) {
    const { outcome, failure, outageMs = 0, needsEmptied } = await runStepCase(each, options);
    if (outcome === "failed") result.failures.push(`${caseName(each)}: ${failure}`);
    else result[outcome]++;
    const key = needsEmptied ? "emptiedOutageMs" : "outageMs";
    result[key] = Math.max(result[key], Math.round(outageMs));
  }
  return result;
}

/** Runs `--every-step`, and returns the exit code. */
export async function runEveryStep(options: StepOptions, selection: Selection): Promise<number> {
  if (selection.name !== undefined) {
    const result = await runStepCase(caseNamed(selection.name), options);
    console.log(result.failure ?? `${result.outcome}, after an outage of ${result.outageMs ?? 0} ms`);
    return result.outcome === "failed" ? 1 : 0;
  }
  let [ran, failed] = [0, 0];
  for (const scene of SCENES) {
    if (!casesOf(scene, 1).some((each) => selection.only.test(faultName(each)))) continue;
    const { steps, passed, exempt, failures, ...outages } = await runScene(scene, options, selection);
    ran += passed + failures.length;
    failed += failures.length;
    console.log(
      `${sceneName(scene)}: ${steps} steps, ${passed} cases passed, ${exempt} exempt, ${failures.length} failed; ` +
        `longest outage ${outages.outageMs} ms, or ${outages.emptiedOutageMs} ms with an emptied member`,
    );
    const stride = Math.ceil(failures.length / EXAMPLES_MAX);
    for (const line of failures.filter((_, at) => at % stride === 0)) console.log(`  ${line}`);
  }
  if (ran === 0) throw new Error(`no case matches --only ${selection.only.source}`);
  console.log(`${ran} cases, ${failed} failed`);
  if (failed === 0) return 0;
  console.log(`one case with its trace: npm run sim -- --every-step --seed ${options.seed} --case NAME`);
  return 1;
}
