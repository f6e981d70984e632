import { describe, expect, it } from "vitest";
import { PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { findDetection } from "../../sim/bugs/update-seeds.ts";
import { runEnsemble } from "../../sim/run/ensemble-run.ts";
import { expectNoViolation } from "../support/core/expect-no-violation.ts";

describe("an ensemble in its rarer modes", { timeout: 120_000 }, () => {
  it.each([
    ["read-only", "connections read-only"],
    ["local-sessions", "sessions refused"],
    ["epoch-ends", "epochs changed without an election"],
    ["mixed", "epochs changed without an election"],
  ] as const)("mode %s", async (mode, what) => {
    let times = 0;
    for (const seed of [1, 2]) {
      const { acknowledged, modeCounts } = await expectNoViolation({ seed, mode, faultsMs: 10_000 });
      expect(acknowledged).toBeGreaterThan(50);
      times += modeCounts.get(what) ?? 0;
    }
    expect(times).toBeGreaterThan(1);
    const once = () => runEnsemble({ seed: 8, faultsMs: 3000, mode });
    expect(await once()).toEqual(await once());
  });

  it("mode overload makes clients wait for their turn and for limits, and rejects requests", async () => {
    const { acknowledged, modeCounts } = await expectNoViolation({
      seed: 2,
      mode: "overload",
      faultsMs: 10_000,
    });
    expect(acknowledged).toBeGreaterThan(50);
    for (const what of ["waits for a turn", "requests delayed by a limit", "requests rejected by a limit"])
      expect(modeCounts.get(what), what).toBeGreaterThan(0);
  });

  it.each([1, 2, 3])("mode lifetimes deletes only what has expired, at seed %i", async (seed) => {
    const { acknowledged } = await expectNoViolation({ seed, mode: "lifetimes", faultsMs: 10_000 });
    expect(acknowledged).toBeGreaterThan(50);
  });

  it("mode lifetimes has writes in flight that a stale clean-up deletes", async () => {
    expect(await findDetection(PLANTED_BUGS.get("stale-clean-up")!, 5)).toMatchObject({
      checker: "clean-up",
    });
  });

  it("mode congested has slow loads, abandoned handshakes, frozen clients and stalled threads", async () => {
    const unseen = new Set([
      "caches loaded",
      "handshakes abandoned with requests",
      "clients frozen",
      "stalls of an I/O thread",
    ]);
    // Any change of the servers shifts the faults of a seed, so the seeds go on until all of these have occurred.
    for (let seed = 1; seed <= 30 && (seed <= 4 || unseen.size > 0); seed++) {
      const { modeCounts } = await expectNoViolation({ seed, mode: "congested", faultsMs: 10_000 });
      for (const what of modeCounts.keys()) unseen.delete(what);
    }
    expect([...unseen]).toEqual([]);
  });

  it("the delays of a thread's channel are no stall once the faults have ended", async () => {
    await expectNoViolation({ seed: 29, mode: "congested", faultsMs: 8000 });
  });

  it.each([
    ["damage", "holes repaired"],
    ["sasl", "holes repaired"],
    ["restore", "restores"],
    ["oracle", "leaders without their partner"],
  ] as const)("mode %s has %s", async (mode, what) => {
    for (let seed = 1; seed <= 30; seed++) {
      const { modeCounts } = await expectNoViolation({ seed, mode, faultsMs: 8000 });
      if (modeCounts.has(what)) return;
    }
    expect.fail("it did not happen in 30 seeds");
  });
});
