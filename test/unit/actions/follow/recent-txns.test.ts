import { expect, test } from "vitest";
import { RecentTxns } from "../../../../src/actions/follow/recent-txns.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";

test("the recent multis equal those of a complete list of events", () => {
  const rng = createPrng(1);
  for (let run = 0; run < 30; run++) {
    const txns = new RecentTxns();
    const events: { type: "gap" | "created"; path: string; zxid: Zxid | undefined; number: number }[] = [];
    let [zxid, forgotten, unknown] = [1, 0, 0];
    txns.forget(0);
    for (let number = 1; number <= 30; number++) {
      const choice = rng.below(30);
      if (choice >= 20) zxid++;
      if (choice < 2) unknown = number;
      events.push({
        type: choice === 0 ? "gap" : "created",
        path: `/${number}`,
        zxid: choice === 1 ? undefined : makeZxid(0, zxid),
        number,
      });
      txns.record(events.at(-1)!);
      if (rng.below(4) === 0) {
        forgotten += rng.below(number - forgotten + 1);
        txns.forget(forgotten);
      }
      const known = events.slice(unknown);
      const groups = [...new Set(known.map((each) => each.zxid))].map((own) =>
        known.filter((each) => each.zxid === own),
      );
      for (const after of [undefined, forgotten + rng.below(number - forgotten + 1)]) {
        const start = after ?? forgotten;
        const multis = groups.filter((group) => group.length > 1 && group.at(-1)!.number > start);
        expect(txns.since(after)?.map(({ paths }) => paths)).toEqual(
          unknown > start ? undefined : multis.map((group) => group.map(({ path }) => path)),
        );
      }
    }
  }
});

test.each([true, false])(
  "only multis that are not forgotten count towards the limit (forgotten: %s)",
  (forgets) => {
    const txns = new RecentTxns();
    const record = (zxid: number, count: number) => {
      for (let at = 0; at < count; at++)
        txns.record({ type: "created", path: "/a", zxid: makeZxid(0, zxid) });
    };
    record(1, 60_000);
    if (forgets) txns.forget(60_000);
    record(2, 60_000);
    expect(txns.since(60_000)?.length).toBe(forgets ? 1 : undefined);
    record(3, 2);
    expect(txns.since(120_000)?.length).toBe(1);
  },
);
