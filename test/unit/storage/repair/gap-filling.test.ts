import { expect, test } from "vitest";
import { makeZxid, type Zxid } from "../../../../src/protocol/zxid.ts";
import { GapFilling } from "../../../../src/storage/repair/gap-filling.ts";

const zxidOf = (text: string): Zxid => makeZxid(...(text.split(":").map(Number) as [number, number]));

/** Offers each log in one reply, and returns the txns that fill the gap. */
function fill(gap: string, logs: string[], predecessors: [string, string][] = []): string | undefined {
  const [after, before] = gap.split(" ").map(zxidOf) as [Zxid, Zxid];
  const known = new Map(predecessors.map(([first, previous]) => [zxidOf(first), zxidOf(previous)]));
  const filling = new GapFilling({ after, before }, known);
  for (const [sid, log] of logs.entries()) {
    const records = log.split(" ").map((text) => ({ zxid: zxidOf(text), frame: Buffer.from(`${text} `) }));
    filling.offer(records, sid);
  }
  return filling.result?.bytes.toString().trim();
}

test("a gap within an epoch is filled from several logs together", () => {
  expect(fill("1:2 1:6", ["1:2 1:3"])).toBeUndefined();
  expect(fill("1:2 1:6", ["1:2 1:3", "1:4 1:5"])).toBe("1:3 1:4 1:5");
});

test("a missing epoch is taken from a log that contains the next one", () => {
  expect(fill("1:2 3:1", ["1:2 2:1 2:2 3:1 3:2"])).toBe("2:1 2:2");
});

test("txns that were never committed are left out", () => {
  expect(fill("1:2 3:1", ["1:2 1:3 1:4 1:5", "1:2 1:3 2:1 3:1"])).toBe("1:3 2:1");
});

test("a log that ends in the gap is used only as far as the member's own lineage reaches", () => {
  expect(fill("1:2 3:1", ["1:2 1:3 1:4"])).toBeUndefined();
  expect(fill("1:2 3:1", ["1:2 1:3 1:4"], [["3:1", "1:3"]])).toBe("1:3");
});

test("a source with the same gap neither fills it nor misleads the repair", () => {
  expect(fill("1:2 3:1", ["1:2 3:1"])).toBeUndefined();
  expect(fill("1:2 3:1", ["1:2 3:1", "1:2 2:1 3:1"])).toBe("2:1");
});

test("a purged log that starts in the gap does not show what came before it", () => {
  expect(fill("1:2 3:1", ["2:1 2:2 3:1"])).toBeUndefined();
});
