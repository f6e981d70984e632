import { describe, expect, it } from "vitest";
import { runStandalone } from "../../sim/run/standalone-run.ts";
import type { CrashKind } from "../../sim/virtual/virtual-disk.ts";

const CRASHES: readonly CrashKind[] = ["lost", "kept", "torn", "reordered"];

/** A failure reports the options that reproduce it. */
async function replayable(options: Parameters<typeof runStandalone>[0]): ReturnType<typeof runStandalone> {
  try {
    return await runStandalone(options);
  } catch (error) {
    throw new Error(`runStandalone(${JSON.stringify(options)}): ${(error as Error).message}`, {
      cause: error,
    });
  }
}

describe("a complete standalone server under power failures", () => {
  it.each(CRASHES)(
    "recovers from a failure before each disk change in turn, with unsynced writes %s",
    async (crash) => {
      const { changes, acknowledged } = await replayable({ seed: 7, crash });
      expect(acknowledged).toBeGreaterThan(20);
      expect(changes).toBeGreaterThan(60);
      let recoveries = 0;
      let interruptedStarts = 0;
      for (let cutAt = 0; cutAt < changes; cutAt++) {
        const run = await replayable({ seed: 7, crash, cutAt });
        recoveries += run.recoveries;
        interruptedStarts += run.interruptedStarts;
      }
      expect(recoveries).toBeGreaterThan(changes);
      expect(interruptedStarts).toBeGreaterThan(0);
    },
  );

  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    "seed %i: recovers from several random failures in a row",
    async (seed) => {
      const crash = CRASHES[seed % CRASHES.length]!;
      const run = await replayable({
        seed,
        crash,
        startCount: 6,
        compression: seed % 2 === 0 ? "snappy" : "",
      });
      expect(run.recoveries).toBeGreaterThan(1);
    },
  );

  it("the check fails if a server acknowledges a write before it is on disk", async () => {
    const caught: string[] = [];
    for (let seed = 1; seed <= 20; seed++) {
      await runStandalone({ seed, crash: "lost", startCount: 4, hasAckBeforeSync: true }).catch(
        (error: Error) => caught.push(error.message),
      );
    }
    expect(caught.join("\n")).toMatch(/lost: zxid \d+ was acknowledged/);
  });
});
