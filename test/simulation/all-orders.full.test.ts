import { describe, expect, it } from "vitest";
import { parseBounds } from "../../sim/all-orders/all-orders-command.ts";
import { replay, search } from "../../sim/all-orders/search.ts";
import { PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";

describe("the search of all orders", { timeout: 1_200_000 }, () => {
  it("finds no violation with a crash, a write and a change of the frozen member", () => {
    const { violation, isComplete } = search(parseBounds("writes=1"));
    expect([violation, isComplete]).toEqual([undefined, true]);
  });

  it.each([
    ["ZOOKEEPER-4643", "epoch-before-log", "writes=0"],
    ["ZOOKEEPER-4646", "ack-before-fsync", "writes=1"],
  ])("finds the planted %s, with a trace that replays", (_, name, bounds) => {
    const bug = PLANTED_BUGS.get(name);
    const { violation } = search(parseBounds(bounds), bug);
    expect(violation?.message).toContain("without an acknowledged write");
    expect(replay(violation!.trace, bug)).toBe(violation!.message);
  });
});
