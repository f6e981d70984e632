import { shrinkList } from "../../differential/shrink.ts";
import type { DrillPlan } from "./plan.ts";

/** Removes steps, and then parts of the setup, as long as the plan still fails. Each attempt runs real servers. */
export async function shrinkPlan(
  plan: DrillPlan,
  fails: (candidate: DrillPlan) => Promise<boolean>,
): Promise<DrillPlan> {
  const tried = new Map<string, Promise<boolean>>();
  const failsOnce = (candidate: DrillPlan): Promise<boolean> => {
    const key = JSON.stringify(candidate);
    if (!tried.has(key)) tried.set(key, fails(candidate));
    return tried.get(key)!;
  };
  const steps = await shrinkList(
    plan.steps,
    async (candidate) => candidate.length > 0 && failsOnce({ ...plan, steps: candidate }),
    async (step) => step,
  );
  let smallest = { ...plan, steps };
  for (const [key, value] of Object.entries(plan.setup)) {
    const setup = Object.fromEntries(Object.entries(smallest.setup).filter(([other]) => other !== key));
    const isDefault = (key === "voters" && value === 3) || (key === "observers" && value === 0);
    if (isDefault || (await failsOnce({ ...smallest, setup }))) smallest = { ...smallest, setup };
  }
  return smallest;
}
