import { expect, it } from "vitest";
import { bulkAction } from "../../sim/modes/bulk-actions.ts";
import type { WorkloadAction } from "../../sim/run/ensemble-workload.ts";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";

it("bulk operations keep every invariant under faults", { timeout: 120_000 }, async () => {
  let completed = 0;
  const actions = (): WorkloadAction[] => {
    const act = bulkAction();
    return Array<WorkloadAction>(12).fill((self) => act(self).then(() => void completed++));
  };
  for (const seed of [1, 2, 3]) await expectNoViolation({ seed, mode: "plain", faultsMs: 8000, actions });
  expect(completed).toBeGreaterThan(20);
});
