import { describe, expect, it, vi } from "vitest";
import { PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { SCENES, sceneName } from "../../sim/every-step/cases.ts";
import { runScene } from "../../sim/every-step/every-step-command.ts";
import { JoinMonitor } from "../../src/core/zab/failure-detection/join-monitor.ts";

const THREE_VOTERS = SCENES.filter(({ size }) => size === "3");

describe("a fault after each step", { timeout: 300_000 }, () => {
  it.each([
    ["the only holder of a write misses its deadline", "3/election/one-holder/restart/1/late", 1],
    ["an emptied member forgets the epoch that it has begun", "3/election/equal/empty/1/early", 2],
    ["a follower freezes while the other restarts", "3/sync/lagging/freeze/2", 1],
    ["the winner freezes before it serves", "3/election/equal/freeze/2/early", 1],
    ["the winner's quorum port is blocked", "3/election/equal/block/2/early", 1],
    ["a follower is cut off during a change of epoch", "3/epoch/lagging/cut/2", 1],
  ])("is survived if %s", async (_, name, seed) => {
    const scene = THREE_VOTERS.find((each) => name.startsWith(`${sceneName(each)}/`))!;
    const { passed, failures } = await runScene(scene, { seed }, { only: new RegExp(`^${name}`), every: 2 });
    expect(failures).toEqual([]);
    expect(passed).toBeGreaterThan(5);
  });

  it("finds a planted bug that does no harm without a fault", async () => {
    const options = { seed: 1, bug: PLANTED_BUGS.get("epoch-counts-twice")! };
    const scene = THREE_VOTERS.find((each) => sceneName(each) === "3/election/equal")!;
    const { passed, failures } = await runScene(scene, options, { only: /restart\/1\/early/, every: 1 });
    expect(failures.join()).toContain("counts for two leaders");
    expect(passed).toBeGreaterThan(5);
  });

  it("finds a winner without a deadline, if its quorum port is blocked", async () => {
    const { tick } = JoinMonitor.prototype;
    using _ = vi.spyOn(JoinMonitor.prototype, "tick").mockImplementation(function (this: JoinMonitor) {
      tick.call(this, null);
    });
    const scene = THREE_VOTERS.find((each) => sceneName(each) === "3/election/equal")!;
    const { failures } = await runScene(scene, { seed: 1 }, { only: /block\/2\/late/, every: 1 });
    expect(failures.join()).toContain("has acknowledged no write");
  });

  it.each(THREE_VOTERS.map((scene) => [sceneName(scene), scene] as const))(
    "is survived in a sample of %s",
    async (_, scene) => {
      const { passed, failures } = await runScene(scene, { seed: 1 }, { only: /./, every: 17 });
      expect(failures).toEqual([]);
      expect(passed).toBeGreaterThan(5);
    },
  );
});
