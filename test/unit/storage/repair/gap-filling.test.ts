import { expect, test } from "vitest";
import { makeZxid, type Zxid } from "../../../../src/protocol/zxid.ts";
import { DonorPositions } from "../../../../src/storage/repair/donor-positions.ts";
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

const recordOf = (text: string) => ({ zxid: zxidOf(text), frame: Buffer.from(text) });

test("a later source with a gap of its own does not shorten the filling", () => {
  expect(fill("1:2 3:1", ["1:4 3:1", "1:2 1:3 3:1"])).toBe("1:3 1:4");
  expect(fill("1:2 3:1", ["1:2 1:3 3:1"], [["3:1", "1:4"]])).toBeUndefined();
});

test("sources that reply in turns, one record at a time, are each read from their own position", () => {
  const logs = ["1:1 1:2 1:3 1:4 1:5", "1:1 1:2 2:1 3:1 3:2"].map((log) => log.split(" ").map(recordOf));
  const filling = new GapFilling({ after: zxidOf("1:2"), before: zxidOf("3:1") });
  for (const sid of [0, 1, 0, 1, 0, 1])
    filling.offer([logs[sid]!.find(({ zxid }) => zxid > filling.wantedFrom(sid)!)!], sid);
  expect([filling.result?.bytes.toString(), filling.wantedFrom(1)]).toEqual(["2:1", undefined]);
});

test("each source has a budget, which repeated records do not use and a rewind restores", () => {
  const donors = new DonorPositions(zxidOf("1:0"), 6);
  const send = (sid: number, log: string) =>
    log.split(" ").map((text) => donors.advance(sid, recordOf(text)));
  const wanted = () => [1, 2].map((sid) => donors.wantedFrom(sid));
  expect(send(1, "1:1 1:2 1:2 1:1")).toEqual([true, true, false, false]);
  send(2, "1:1 1:2 1:3");
  expect(wanted()).toEqual([zxidOf("1:2"), undefined]);
  donors.rewind(2);
  send(2, "1:1");
  expect(wanted()).toEqual(["1:2", "1:1"].map(zxidOf));
});
