import { describe, expect, it } from "vitest";
import { parseBounds } from "../../sim/all-orders/all-orders-command.ts";
import { replay, search } from "../../sim/all-orders/search.ts";
import { PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";

// After a change of the protocol, `npm run sim -- --all-orders --bug NAME --bounds writes=1` prints a new trace.
const TRACES = {
  "epoch-before-log": `
    2:freeze 1:vote2 1:vote3 3:vote1 3:vote2 1:wait 3:wait 3:learner1 1:leader3 3:learner1 3:flush
    1:leader3 1:flush 3:learner1 1:leader3 1:leader3 1:leader3 1:leader3 1:flush 1:crash 3:vote1 1:vote3
    3:freeze 2:vote1 1:vote2 2:vote3 1:wait 2:leader1 2:wait 1:learner2 2:leader1 1:learner2 1:flush
    2:leader1 2:flush 1:learner2 1:flush 2:leader1 2:leader1 2:flush 2:flush 1:learner2`,
  "ack-before-fsync": `
    1:freeze 2:vote1 2:vote3 3:vote1 3:vote2 2:wait 3:wait 3:learner2 2:leader3 3:learner2 3:flush
    2:leader3 2:flush 3:learner2 2:leader3 2:leader3 2:flush 3:learner2 3:flush 2:vote3 2:leader3
    2:leader3 3:learner2 3:learner2 3:write 2:leader3 2:crash 3:vote2 2:vote3 3:learner2 3:learner2
    3:flush 3:freeze 1:vote3 1:vote2 2:vote1 1:leader2 1:wait 2:wait 2:learner1 1:leader2 2:learner1
    2:flush 1:leader2 1:flush 2:learner1 1:leader2 1:leader2 1:leader2 1:leader2 1:flush 1:flush
    2:learner1 2:flush`,
};

describe("the search of all orders", { timeout: 300_000 }, () => {
  it.each([
    "crashes=1,switches=0,writes=1",
    "crashes=0,switches=0,timeouts=1,resets=1,rounds=3",
    "crashes=0,switches=1,writes=1",
  ])("finds no violation within %s", (bounds) => {
    const { violation, isComplete, states } = search(parseBounds(bounds));
    expect([violation, isComplete]).toEqual([undefined, true]);
    expect(states).toBeGreaterThan(5000);
  });

  it.each(Object.entries(TRACES))("replays the loss of a write through %s", (name, actions) => {
    const trace = actions.trim().split(/\s+/).join(",");
    expect(replay(trace, PLANTED_BUGS.get(name))).toMatch(/leads epoch 3 without an acknowledged write/);
  });

  it("rejects a trace that is not possible, and an unknown bound", () => {
    expect(() => replay("1:freeze,1:flush")).toThrow("action 2 of the trace, 1:flush, is not possible");
    expect(() => parseBounds("crash=1")).toThrow("must be NAME=NUMBER");
  });
});
