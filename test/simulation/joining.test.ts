import { expect, it, onTestFinished, vi } from "vitest";
import { runJoining } from "../../sim/joining/join-run.ts";
import { JoinFiles } from "../../src/server/joining/join-files.ts";

it.each([1, 2])(
  "servers with seeds keep one ensemble and every write under faults, seed %i",
  async (seed) => {
    const { failure, counts } = await runJoining(seed);
    expect(failure).toBeUndefined();
    expect(counts.get("a new server starts")).toBe(2);
  },
  120_000,
);

it("detects a server that creates a second ensemble after losing its disk", async () => {
  const spy = vi.spyOn(JoinFiles.prototype, "hasInitializeMarker").mockResolvedValue(true);
  onTestFinished(() => spy.mockRestore());
  expect((await runJoining(1)).failure).toBe("joining: server 1 creates a second ensemble");
}, 120_000);
