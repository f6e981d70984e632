import { expect, it, vi } from "vitest";
import { runEnsemble } from "../../sim/run/ensemble-run.ts";
import { MemoryGuard } from "../../src/core/memory/memory-guard.ts";

const OPTIONS = { mode: "plain", faultsMs: 8000, hasMemoryLimit: true } as const;

it("the tree stays within its limit under faults, and accepts writes again", async () => {
  let trace = "";
  const run = await runEnsemble({ ...OPTIONS, seed: 1, write: (line) => void (trace += line) });
  expect(run.violation).toBeUndefined();
  expect(trace).toContain("the tree is full");
  expect(trace).toContain("the tree accepts all writes again");
});

it("a guard that admits everything fails the run", async () => {
  const admits = vi.spyOn(MemoryGuard.prototype, "admits").mockReturnValue(true);
  const run = await runEnsemble({ ...OPTIONS, seed: 1 }).finally(() => admits.mockRestore());
  expect(JSON.stringify(run.violation)).toContain("exceeds its limit");
});
