import { describe, expect, it } from "vitest";
import { KNOWN_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { runEnsemble } from "../../sim/run/ensemble-run.ts";

describe("the alarms ring", () => {
  it.each(KNOWN_BUGS)("$name", { timeout: 300_000 }, async (bug) => {
    // What the seed made of it when it was written down, then every other one: a change elsewhere makes other runs.
    const seeds = [bug.seed, ...Array.from({ length: 1000 }, (_, i) => i + 1)];
    for (const seed of seeds) {
      const { violation } = await runEnsemble({ seed, bug });
      // What else a bug leads to (servers that do not serve any more) is not what is to be noticed here.
      if (violation !== undefined && bug.detectedBy.includes(violation.checker)) return;
    }
    expect.fail(`${bug.name} was not noticed in 1000 seeds`);
  });
});
