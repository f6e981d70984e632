import { describe, expect, it, onTestFinished, vi } from "vitest";
import { runEnsemble } from "../../sim/ensemble-run.ts";
import { WorkloadClient } from "../../sim/ensemble-workload.ts";
import { MemberOperator } from "../../sim/shapes/member-operator.ts";
import { expectQuiet } from "../support/expect-quiet.ts";

describe("the liveness checker", { timeout: 120_000 }, () => {
  /** So many idle actions that a client practically never chooses a write. */
  const idleActs = Array.from({ length: 100_000 }, () => async () => {});
  const unlucky = { seed: 1, shape: "plain", mode: "plain", faultsMs: 0, acts: () => idleActs } as const;

  it("does not blame a server whose probe happens to choose no writes", async () => {
    await expectQuiet(unlucky);
  });

  it.each([false, true])(
    "fails if the writes of a probe are never answered (foreign: %s)",
    async (isForeign) => {
      const set = vi.spyOn(WorkloadClient.prototype, "set").mockReturnValue(new Promise(() => {}));
      onTestFinished(() => set.mockRestore());
      const { alarm } = await runEnsemble({ ...unlucky, isForeign });
      expect(alarm?.message).toMatch(/^no service at s1,s2,s3/);
    },
  );

  it("F52: lets the operator restart a leader of Apache learners for a server with a higher epoch", async () => {
    const lines: string[] = [];
    await expectQuiet({ seed: 96485, faultsMs: 10_000, isForeign: true, write: (line) => lines.push(line) });
    expect(lines.filter((line) => /OPERATOR the leader .* is restarted/.test(line))).toHaveLength(1);
  });

  it("lets the operator configure new voters that a quorum needs and that refuse to start", async () => {
    const restoreQuorum = vi.spyOn(MemberOperator.prototype, "restoreQuorum");
    onTestFinished(() => restoreQuorum.mockRestore());
    await expectQuiet({ seed: 8357 });
    expect(restoreQuorum, "this seed no longer loses its quorum").toHaveReturnedWith(true);
  });
});
