import { expect, it } from "vitest";
import { bulkAct } from "../../sim/modes/bulk-acts.ts";
import type { Act } from "../../sim/run/ensemble-workload.ts";
import { expectQuiet } from "../support/core/expect-quiet.ts";

it("bulk operations keep every invariant under faults", { timeout: 120_000 }, async () => {
  let completed = 0;
  const acts = (): Act[] => {
    const act = bulkAct();
    return Array<Act>(12).fill((self) => act(self).then(() => void completed++));
  };
  for (const seed of [1, 2, 3]) await expectQuiet({ seed, mode: "plain", faultsMs: 8000, acts });
  expect(completed).toBeGreaterThan(20);
});
