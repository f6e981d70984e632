import { afterEach, describe, expect, it, vi } from "vitest";
import type { WorkloadAction } from "../../sim/run/ensemble-workload.ts";
import { VirtualMember } from "../../sim/virtual/virtual-member.ts";
import { Proposals } from "../../src/core/zab/leader/proposals.ts";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";

const FLUSH_MS = 30;

const writeRepeatedly: WorkloadAction = async (self) => {
  for (let count = 0; count < 50; count++) await self.set();
};

afterEach(() => void vi.restoreAllMocks());

// The simulator's usual clients pause for too long between two writes to be paced.
describe("synchronous writers on slow disks", { timeout: 120_000 }, () => {
  it("are paced, and keep every guarantee under faults", async () => {
    const { start } = VirtualMember.prototype;
    vi.spyOn(VirtualMember.prototype, "start").mockImplementation(function (this: VirtualMember, ...args) {
      this.diskLatencyMs = (operation) => (operation === "write" ? FLUSH_MS + this.diskSlowerByMs : 0);
      return start.apply(this, args);
    });
    let delayed = 0;
    const { propose } = Proposals.prototype;
    vi.spyOn(Proposals.prototype, "propose").mockImplementation(function (this: Proposals, ...args) {
      const entry = propose.apply(this, args);
      if (this.sent < entry.zxid) delayed++;
      return entry;
    });
    const actions = (): WorkloadAction[] => new Array(20).fill(writeRepeatedly);
    for (const seed of [1, 2, 3]) await expectNoViolation({ seed, mode: "plain", shape: "plain", actions });
    expect(delayed).toBeGreaterThan(50);
  });
});
