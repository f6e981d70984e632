import { describe, expect, it } from "vitest";
import { runEnsemble } from "../../sim/run/ensemble-run.ts";
import { SHAPE_NAMES } from "../../sim/shapes/shape.ts";

describe("a seed always produces the same run", { timeout: 120_000 }, () => {
  it.each(SHAPE_NAMES)("in shape %s", async (shape) => {
    const once = () => runEnsemble({ seed: 8, faultsMs: 3000, shape });
    expect(await once()).toEqual(await once());
  });

  it("with or without tracing, and a different seed produces a different run", async () => {
    const once = (seed: number) => runEnsemble({ seed, faultsMs: 4000 });
    const first = await once(6);
    expect(await once(6)).toEqual(first);
    let lines = 0;
    expect(await runEnsemble({ seed: 6, faultsMs: 4000, write: () => lines++ })).toEqual(first);
    expect(lines).toBeGreaterThan(100);
    expect((await once(7)).hash).not.toBe(first.hash);
  });
});
