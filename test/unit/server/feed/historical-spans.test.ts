import { expect, test, vi } from "vitest";
import { ChangeSpan } from "../../../../src/core/feed/change-span.ts";
import { LoggedSpan } from "../../../../src/core/feed/logged-span.ts";
import { HistoricalSpans } from "../../../../src/server/feed/historical-spans.ts";
import { FEED_LIMITS } from "../../../../src/server/feed/limits.ts";
import { zx } from "../../../support/data/storage.ts";
import { override } from "../../../support/override.ts";

/** A trailing `/**` stands for a recursive feed. */
const scopeOf = (text: string) => ({ path: text.replace("/**", ""), isRecursive: text.endsWith("/**") });

/** Each span has the changes 6 to 9, and there is room for two. */
function create() {
  const spans = new HistoricalSpans(
    async () => override(new LoggedSpan(zx(5)), { after: 5, through: 9, bytes: 1, catchUp: () => true }),
    { ...FEED_LIMITS, historicalBytesMax: 2 },
    () => new ChangeSpan(zx(9)),
  );
  return {
    load: (scope: string) => spans.load(scopeOf(scope), zx(5), zx(9), () => true),
    serves: (scope: string, after = 5) => spans.find(scopeOf(scope), zx(after)) !== undefined,
  };
}

test.each([
  ["/a", ["/a"]],
  ["/a/**", ["/a", "/a/**", "/a/b", "/a/b/**"]],
  ["/a/b/**", ["/a/b", "/a/b/**"]],
])("a span of %s serves only readers whose whole scope it covers", async (loaded, served) => {
  const { load, serves } = create();
  await load(loaded);
  expect(["/", "/a", "/a/**", "/a/b", "/a/b/**", "/ab"].filter((scope) => serves(scope))).toEqual(served);
});

test("a span serves only readers whose next change it has", async () => {
  const { load, serves } = create();
  await load("/a");
  expect([4, 5, 8, 9].filter((after) => serves("/a", after))).toEqual([5, 8]);
});

test("a new span displaces the least recently used one", async () => {
  const { load, serves } = create();
  for (const scope of ["/a", "/b", "/a", "/c"]) await load(scope);
  expect(["/a", "/b", "/c"].filter((scope) => serves(scope))).toEqual(["/a", "/c"]);
});

test("a span that can no longer catch up frees its room", async () => {
  const catchUp = vi.fn(() => true).mockReturnValueOnce(false);
  const spans = new HistoricalSpans(
    async () => override(new LoggedSpan(zx(5)), { after: 5, through: 9, bytes: 1, catchUp }),
    { ...FEED_LIMITS, historicalBytesMax: 2 },
    vi.fn(),
  );
  for (const path of ["/a", "/a", "/b"]) await spans.load(scopeOf(path), zx(5), zx(9), () => true);
  expect(spans.find(scopeOf("/a"), zx(5))).toBeDefined();
});
