import { describe, expect, it } from "vitest";
import { RELEASES, recordedLines } from "../../support/release/releases.ts";
import { SURFACE } from "../../support/release/surface.ts";

// `npm run test:releases` opens their stored data and runs their tests.
describe("everything that the releases offered still exists", () => {
  it.each(Object.entries(SURFACE))("%s", async (name, facts) => {
    const today = new Set(await facts());
    for (const release of RELEASES) {
      const lost = recordedLines(release, `${name}.txt`).filter((fact) => !today.has(fact));
      expect(lost, release.commit).toEqual([]);
    }
  });
});
