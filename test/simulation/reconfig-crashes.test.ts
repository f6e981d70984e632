import { describe, expect, it } from "vitest";
import { CHANGES } from "../../sim/reconfig/changes.ts";
import { type Crash, crashDuringReconfig } from "../../sim/reconfig/crash-run.ts";

/** Setting it runs the whole matrix, which takes minutes. Each value gives other timings and restart orders. */
const SEED = process.env.RECONFIG_SEED;
const SAMPLE_STRIDE = 11;

describe.each(CHANGES)("$name", { timeout: 300_000 }, (change) => {
  const index = CHANGES.indexOf(change);
  const stride = SEED !== undefined || index === 0 ? 1 : SAMPLE_STRIDE;
  const [subject] = [...Object.keys(change.joining ?? {}).map(Number), ...(change.leaving ?? [])];
  const cases: [string, Pick<Crash, "victims" | "paused">][] = [["all servers", { victims: "all" }]];
  if (subject !== Math.max(...change.voters))
    cases.push([`all servers, while server ${subject} is paused`, { victims: "all", paused: subject }]);
  if (SEED !== undefined)
    cases.push(["the leader", { victims: "leader" }], ["all but the leader", { victims: "others" }]);

  it.each(cases)("all members serve again after a power failure of %s", async (_, crash) => {
    const first = 1 + (index % Math.min(stride, 4));
    for (let step = first; ; step += stride) {
      const seed = Number(SEED ?? 0) + step;
      const { failure, isStepReached } = await crashDuringReconfig(change, { ...crash, step, seed });
      expect(failure, `step ${step}`).toBeUndefined();
      if (isStepReached) continue;
      expect(step, "no crash interrupted the reconfig").toBeGreaterThan(first);
      return;
    }
  });
});
