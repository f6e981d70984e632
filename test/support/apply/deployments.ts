import type { DeploymentOptions } from "../../../src/tools/apply/deployment.ts";
import { Deployment } from "../../../src/tools/apply/deployment.ts";
import type { EnsemblePlan } from "../../../src/tools/apply/directory/ensemble-plan.ts";
import { HostShell } from "../../../src/tools/apply/host-shell.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";

/** A real deployment of `plan` that has not surveyed its hosts. */
export function newDeployment(
  plan: EnsemblePlan,
  { shell = {}, ...options }: Partial<DeploymentOptions> & { shell?: Overrides<HostShell> } = {},
): Deployment {
  const defaults = { skippedIds: [], retiresCas: false, timeoutSeconds: 1, author: "me" };
  return new Deployment(plan, override(new HostShell({}, 1000, async () => undefined), shell), {
    ...defaults,
    ...options,
  });
}
