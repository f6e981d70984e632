import { expect, test } from "vitest";
import { EpochGapFinder } from "../../../../src/storage/recovery/epoch-gap.ts";
import { zx } from "../../../support/data/storage.ts";

test.each([
  [["agrees", "unknown", "differs"], true],
  [["agrees", "agrees", "differs"], false],
  [["differs", "differs"], false],
] as const)("the digests %j from before an epoch onward show a gap: %s", (verdicts, isGap) => {
  let at = 0;
  const finder = new EpochGapFinder(() => verdicts[at]!);
  finder.epochBegins({ path: "/data/log.1", after: zx(1) });
  while (++at < verdicts.length) finder.replayed();
  expect(finder.gap !== undefined).toBe(isGap);
});
