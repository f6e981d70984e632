import { expect, test } from "vitest";
import type { Connection } from "../../../../../src/core/pipeline/connections/connection.ts";
import type { MachineOptions } from "../../../../../src/core/pipeline/machine-options.ts";
import { Heartbeats } from "../../../../../src/core/pipeline/move/heartbeats.ts";
import { newConnection, newContext } from "../../../../support/core/pipeline-parts.ts";
import type { Overrides } from "../../../../support/override.ts";
import { override } from "../../../../support/override.ts";

/** The times of a connection's heartbeats in the first nine ticks, each of which comes exactly at its deadline. */
function timesOf(
  state: Overrides<Connection>,
  count = 1,
  provided: Overrides<MachineOptions> = {},
): number[] {
  const all = Array.from({ length: count }, (_, id) =>
    newConnection(id, { move: {}, phase: "open", ...state }),
  );
  const context = override(newContext(), {
    provided,
    options: { tickTimeMs: 2000 },
    connections: { byId: new Map(all.entries()) },
  });
  const { turn } = context;
  const times = [] as number[];
  const heartbeats = new Heartbeats(context);
  heartbeats.send = ({ id }) => void (id === 0 && times.push(turn.elapsedMs));
  for (let tick = 0; tick < 9; tick++) {
    turn.elapsedMs = heartbeats.nextDeadline;
    heartbeats.tick();
    heartbeats.tick();
  }
  return times;
}

test("idle connections get a heartbeat each second, and fewer if there are thousands", () => {
  expect(timesOf({})).toEqual([0, 1000, 2000]);
  expect(timesOf({}, 2200)).toEqual([0, 1100]);
});

test.each([{ requestBytes: 1 }, { inbox: {} }])("%j gets four a second", (state) => {
  expect(timesOf(state).slice(0, 5)).toEqual([0, 250, 500, 750, 1000]);
});

test("a member that has heard no leader or quorum for 1.5 s falls silent", () => {
  const quorum = { hasContactSince: (sinceMs: number) => sinceMs <= 0 };
  expect(timesOf({}, 1, { quorum })).toEqual([0, 1000]);
  expect(timesOf({}, 1, { leader: { unconfirmedMs: 1500 } })).toEqual([]);
  expect(timesOf({}, 1, { leader: { unconfirmedMs: 1499 } })).toEqual([0, 1000, 2000]);
});

test.each([{ move: null }, { phase: "closed" }] as const)("%j gets none", (state) => {
  expect(timesOf(state)).toEqual([]);
});
