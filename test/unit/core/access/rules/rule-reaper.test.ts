import { expect, test } from "vitest";
import { RuleReaper } from "../../../../../src/core/access/rules/rule-reaper.ts";
import { newContext } from "../../../../support/core/pipeline-parts.ts";
import { override } from "../../../../support/override.ts";

test("a rule is deleted once it has expired by the monotonic clock too, with a retry each minute", () => {
  const { rules } = override(newContext(), {
    rules: { current: { expired: [{ path: "/rule", stored: { expires: 5100 } }] } },
  });
  const reaper = new RuleReaper(rules, { wallMs: 5000, elapsedMs: 900 });
  const due = [999, 1000, 60_999, 61_000].map((elapsedMs) => reaper.step({ elapsedMs, wallMs: 1e9 }));
  expect(due).toEqual([[], ["/rule"], [], ["/rule"]]);
});
