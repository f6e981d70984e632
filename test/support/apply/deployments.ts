import type { CaRecord, ChangeRecord } from "../../../src/tools/apply/change-record.ts";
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

/** The record of a change that was made with the clients' CA `ca`. */
export function changeRecord(ca: CaRecord): ChangeRecord {
  return {
    timeMs: 1,
    author: "me",
    files: {},
    cas: { certs: ca, "quorum-certs": { current: "quorum", replaced: [], issued: [] } },
  };
}
