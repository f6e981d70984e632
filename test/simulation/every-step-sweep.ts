import { expect, it } from "vitest";
import { SCENES, type Scene, sceneName } from "../../sim/every-step/cases.ts";
import { runScene } from "../../sim/every-step/every-step-command.ts";

/** Defines a test for each selected scene. Two files share the scenes, because one would take about 20 minutes. */
export function sweepScenes(isSelected: (scene: Scene) => boolean): void {
  it.each(SCENES.filter(isSelected).map((scene) => [sceneName(scene), scene] as const))(
    "a fault after each step of %s is survived",
    { timeout: 600_000 },
    async (_, scene) => {
      // Five voters have five times as many cases, which take three times as long. `npm run sim -- --every-step` runs all.
      const every = scene.size === "3" ? 1 : 29;
      const { passed, failures } = await runScene(scene, { seed: 2 }, { only: /./, every });
      expect(failures).toEqual([]);
      expect(passed).toBeGreaterThan(20);
    },
  );
}
