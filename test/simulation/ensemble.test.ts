import { describe, expect, it } from "vitest";
import { SHAPE_NAMES } from "../../sim/shapes/shape.ts";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";

describe("an ensemble of production servers with and without faults", { timeout: 120_000 }, () => {
  it.each([1, 2, 3, 4, 5])("three servers, seed %i", async (seed) => {
    const { acknowledged, faults, epochs } = await expectNoViolation({ seed });
    expect(acknowledged).toBeGreaterThan(50);
    expect([...faults.values()].reduce((all, times) => all + times, 0)).toBeGreaterThan(10);
    expect(epochs).toBeGreaterThan(1);
  });

  it.each([1, 2])("five servers, seed %i", async (seed) => {
    const { acknowledged } = await expectNoViolation({ seed, servers: 5 });
    expect(acknowledged).toBeGreaterThan(50);
  });

  it("servers with a dataLogDir whose logs are damaged and repaired", async () => {
    const lines: string[] = [];
    const write = (line: string): void => void lines.push(line);
    // The seeds that damage a record change whenever the traces change.
    let repaired = 0;
    for (let seed = 1; seed <= 12 && repaired === 0; seed++) {
      const { modeCounts } = await expectNoViolation({ seed, mode: "damage", hasLogDirectory: true, write });
      repaired = modeCounts.get("holes repaired") ?? 0;
    }
    expect(lines.some((line) => line.includes("/logs/version-2/log."))).toBe(true);
    expect(repaired).toBeGreaterThan(0);
  });

  it("servers that defer snapshots write fewer of them", async () => {
    const snapshotsWith = async (hasSnapshotInterval: boolean): Promise<number> => {
      let count = 0;
      const write = (line: string): void => void (count += Number(line.includes("snapshot written")));
      await expectNoViolation({ seed: 6, mode: "plain", testsLeases: false, hasSnapshotInterval, write });
      return count;
    };
    const eager = await snapshotsWith(false);
    const resting = await snapshotsWith(true);
    expect(resting).toBeGreaterThan(5);
    expect(resting).toBeLessThan(eager * 0.75);
  });

  it("a deferred snapshot is not written if it becomes due on a read-only server", async () => {
    await expectNoViolation({ seed: 43, mode: "read-only", faultsMs: 10_000, hasSnapshotInterval: true });
  });

  it("leaders that treat all learners as Apache servers", async () => {
    let snapshots = 0;
    for (const seed of [4, 7]) {
      const { acknowledged, syncs } = await expectNoViolation({ seed, servers: 5, isForeign: true });
      expect(acknowledged).toBeGreaterThan(50);
      snapshots += syncs.get("SNAP") ?? 0;
    }
    expect(snapshots).toBeGreaterThan(0);
  });

  it.each(SHAPE_NAMES.flatMap((shape) => [1, 2].map((seed) => ({ shape, seed }))))(
    "shape $shape, seed $seed",
    async ({ shape, seed }) => {
      const { acknowledged, changes } = await expectNoViolation({ seed, shape, faultsMs: 8000 });
      expect(acknowledged).toBeGreaterThan(50);
      expect(changes.size > 0).toBe(shape === "joining");
    },
  );
});
