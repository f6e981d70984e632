import { describe, expect, it } from "vitest";
import { RELEASES, recordedLines } from "../../support/release/releases.ts";
import { SURFACE } from "../../support/release/surface.ts";

/** Members that were marked `@internal` in their release, and have been removed since. */
const INTERNAL = ["recipes TakenItem#countFailure"];

// `npm run test:releases` opens their stored data and runs their tests.
describe("everything that the releases offered still exists", () => {
  it.each(Object.entries(SURFACE))("%s", async (name, facts) => {
    const today = new Set(await facts());
    for (const release of RELEASES) {
      const lost = recordedLines(release, `${name}.txt`).filter(
        (fact) => !today.has(fact) && !INTERNAL.includes(fact),
      );
      expect(lost, release.commit).toEqual([]);
    }
  });
});
