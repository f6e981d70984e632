import { expect, test } from "vitest";
import { WATCH_BITS, WatchBit, WatchSet } from "../../../src/protocol/watch-set.ts";

const { data, children, persistent, recursive } = WatchBit;

test.each([
  ["a creation", 1, data, persistent | recursive],
  ["a deletion", 2, data | children, persistent | recursive],
  ["a change of data", 3, data, persistent | recursive],
  ["a change of children", 4, children, persistent],
])("%s consumes only its one-shot watches, in every combination", (_, type, consumed, lasting) => {
  for (let bits = 0; bits <= WATCH_BITS; bits++) {
    const watches = new WatchSet();
    for (const bit of Object.values(WatchBit)) if (bits & bit) watches.add("/a", bit);
    expect(watches.fire(type, "/a")).toBe((bits & (consumed | lasting)) !== 0);
    expect([...watches.entries()]).toEqual(bits & ~consumed ? [["/a", bits & ~consumed]] : []);
    watches.remove("/a", WATCH_BITS);
    expect([watches.size, watches.bytes]).toEqual([0, 0]);
  }
});
