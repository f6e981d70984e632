import { expect, it } from "vitest";
import { SCENES, sceneName } from "../../sim/every-step/cases.ts";
import { runScene } from "../../sim/every-step/every-step-command.ts";

// Five voters have five times as many cases, which take three times as long. `npm run sim -- --every-step` runs all.
it.each(SCENES.map((scene) => [sceneName(scene), scene] as const))(
  "a fault after each step of %s is survived",
  { timeout: 600_000 },
  async (_, scene) => {
    const every = scene.size === "3" ? 1 : 29;
    const { passed, failures } = await runScene(scene, { seed: 2 }, { only: /./, every });
    expect(failures).toEqual([]);
    expect(passed).toBeGreaterThan(20);
  },
);
