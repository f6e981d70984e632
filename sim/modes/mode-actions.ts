import { op } from "../../src/client/operations.ts";
import type { WorkloadAction } from "../run/ensemble-workload.ts";
import { bulkAction } from "./bulk-actions.ts";
import { lifetimeActions } from "./lifetime-actions.ts";
import type { Mode } from "./mode.ts";
import { pipelinedMix } from "./overload.ts";

/** Returns the additional client actions for a mode. */
export function modeActions({ name: mode, sessions }: Mode): readonly WorkloadAction[] {
  if (mode === "overload") return [pipelinedMix, pipelinedMix];
  if (mode === "lifetimes") return lifetimeActions();
  if (sessions === "global") return [];
  return [
    (self) => self.create("ephemeral-sequential"),
    async ({ client, name }) => {
      await client.multi([op.create(`/e/${name}-m-`, { mode: "ephemeral-sequential" })]);
    },
    ...(mode === "mixed" ? [bulkAction()] : []),
  ];
}

/** Whether a client accepts read-only servers. One client never does, to check that such servers reject it. */
export function takesReadOnly({ hasReadOnly }: Mode, client: string): boolean {
  return hasReadOnly && client !== "c3";
}
