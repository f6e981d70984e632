import { expect, test } from "vitest";
import { SearchDelay } from "../../../../src/core/zab/search-delay.ts";
import { loneContext } from "../../../support/zab/lone-learner.ts";

test("the backoff of failed joins starts again after a role has served", () => {
  const delay = new SearchDelay(loneContext().context.options);
  for (let outage = 0; outage < 2; outage++) {
    expect(Array.from({ length: 8 }, () => delay.next(false))).toEqual([
      0, 0, 100, 200, 400, 800, 1000, 1000,
    ]);
    delay.served();
  }
});
