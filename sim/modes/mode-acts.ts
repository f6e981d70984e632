import { op } from "../../src/client/operations.ts";
import type { Act } from "../run/ensemble-workload.ts";
import { bulkAct } from "./bulk-acts.ts";
import type { Mode } from "./mode.ts";
import { pipelinedMix } from "./overload.ts";

/** Returns the additional client actions for a mode. */
export function modeActs({ name: mode, sessions }: Mode): readonly Act[] {
  if (mode === "overload") return [pipelinedMix, pipelinedMix];
  if (sessions === "global") return [];
  return [
    (self) => self.create("ephemeral-sequential"),
    async ({ client, name }) => {
      await client.multi([op.create(`/e/${name}-m-`, { mode: "ephemeral-sequential" })]);
    },
    ...(mode === "mixed" ? [bulkAct()] : []),
  ];
}

/** Whether a client accepts read-only servers. One client never does, to check that such servers reject it. */
export function takesReadOnly({ hasReadOnly }: Mode, client: string): boolean {
  return hasReadOnly && client !== "c3";
}
