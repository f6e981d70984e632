import { describe, expect, it } from "vitest";
import {
  bootstrapBlocker,
  copiedIdentity,
  entryStep,
  joinStep,
  showsEnsemble,
} from "../../../../src/core/members/join-rules.ts";
import {
  applyEdits,
  failuresTolerated,
  type MemberRequest,
  planMemberChange,
} from "../../../../src/core/members/member-change.ts";
import { joiningLine, parseProbe, UNREACHABLE } from "../../../../src/core/members/member-status.ts";
import { parseServerLine } from "../../../../src/core/quorum/server-line.ts";
import { outcome, server, statesOf } from "../../../support/core/member-states.ts";

const moved = (id: number) => server(id, "participant", "new");

describe("a change that is fulfilled already needs no reconfig, even if it could not be made now", () => {
  it.each<[string, MemberRequest, string]>([
    ["Vvv", { kind: "move", server: server(1) }, "server 1 has that address already"],
    ["Vvv", { kind: "promote", id: 2 }, "server 2 is a voter already"],
    ["Vvv", { kind: "remove", ids: [7] }, "no such server is a member"],
    ["Vvv", { kind: "replace", id: 7, by: 1 }, "server 7 is not a member, and server 1 is a voter"],
  ])("%s: %j", (letters, request, summary) => {
    expect(planMemberChange(withGroups(letters), request)).toEqual({ edits: [], summary });
  });
});

it.each<[string, MemberRequest, RegExp]>([
  ["VVV", { kind: "move", server: moved(7) }, /^server 7 is not a member/],
  ["VVV", { kind: "replace", id: 1, by: 1 }, /cannot replace itself/],
  ["VVV", { kind: "replace", id: 1, by: 7 }, /^server 7 is not a member/],
  ["VVVO", { kind: "replace", id: 7, by: 4 }, /^server 7 is not a member/],
  [
    "VVVVVb",
    { kind: "replace", id: 5, by: 6 },
    /^server 6 is behind the leader. Only a server that has caught up/,
  ],
  ["VVVb", { kind: "promote", id: 4 }, /^server 4 is behind the leader. Only a server that has caught up/],
  ["VO", { kind: "replace", id: 1, by: 2 }, /only 0 can confirm it. Promote the new server first/],
  ["VVV", { kind: "add", server: parseServerLine(4, "zk4:2888:3888", false) }, /needs a client port/],
])("%s rejects %j", (letters, request, reason) => {
  expect(outcome(letters, request, true)).toMatch(reason);
});

it("an observer that replaces an observer gets no vote", () => {
  expect(outcome("VVVOO", { kind: "replace", id: 4, by: 5 })).toBe("1 edits: 1 2 3 5o");
});

it("a change of observers does not depend on the voters' health", () => {
  expect(outcome("VvvO", { kind: "remove", ids: [4] })).toBe("1 edits: 1 2 3");
});

function withGroups(letters: string) {
  const states = statesOf(letters);
  return { ...states, membership: { ...states.membership, hierarchy: { groups: [], weights: [] } } };
}

it("an ensemble with groups is left to reconfig", () => {
  const states = withGroups("VVV");
  expect(planMemberChange(states, { kind: "add", server: server(4) })).toEqual({
    rejection: expect.stringContaining("groups or weights"),
  });
  expect(failuresTolerated(states, states.membership)).toBeUndefined();
  expect(entryStep(server(4), states.membership)).toEqual({
    kind: "wait",
    reason: expect.stringContaining("groups or weights"),
  });
});

it.each([
  ["VVVVV", 2],
  ["VVVVvO", 1],
  ["Vvv", 0],
])("%s tolerates %i failures", (letters, count) => {
  expect(failuresTolerated(statesOf(letters), statesOf(letters).membership)).toBe(count);
});

it("edits leave the members sorted by id", () => {
  const edits = [
    { joining: [], leaving: [1] },
    { joining: [server(1)], leaving: [] },
  ];
  expect(applyEdits(statesOf("VVV").membership, edits).servers.map(({ id }) => id)).toEqual([1, 2, 3]);
});

it.each([
  ["", { state: "unreachable" }, false],
  ["Zxid: 0x1f\nMode: observer\n", { state: "observer", zxid: 31 }, true],
  ["Mode: standalone\n", { state: "not serving" }, true],
  [joiningLine(false), { state: "not serving", joining: "returning" }, false],
])("the response %j to srvr means %j", (response, probe, provesEnsemble) => {
  expect([parseProbe(response), showsEnsemble(parseProbe(response))]).toEqual([probe, provesEnsemble]);
});

it("a founder that waits for a seed names it", () => {
  const seeds = new Map(Object.entries({ a: parseProbe(joiningLine(true)), b: UNREACHABLE }));
  expect(bootstrapBlocker({ id: 1, isPermitted: true, isNew: true, seeds })).toMatch(
    /only when every seed.*: b\.$/,
  );
});

describe("a server that joins", () => {
  const members = statesOf("VVVO").membership;
  const CAUGHT_UP = { isCaughtUp: true, isShutOut: false, wasListed: false };

  it("starts if it is listed, and otherwise enters as an observer", () => {
    expect(entryStep(server(2), members)).toEqual({ kind: "done" });
    expect(entryStep(server(5), members)).toMatchObject({
      edit: { joining: [{ id: 5, peerType: "observer" }] },
      summary: "joining as an observer",
    });
  });

  it("does not take over an id that is listed at another address", () => {
    const waits = { kind: "wait", reason: expect.stringContaining("which is not member.address") };
    expect([entryStep(moved(4), members), joinStep(moved(4), members, CAUGHT_UP)]).toEqual([waits, waits]);
  });

  it("stays out with a copy of another machine's data directory", () => {
    expect(copiedIdentity(moved(2), members)).toMatchObject({ state: "staying-out", server: 2 });
    expect([copiedIdentity(server(2), members), copiedIdentity(server(5), members)]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it.each([
    [server(5), "participant", "joining as a voter"],
    [server(5, "observer"), "observer", "joining as an observer"],
    [server(4), "participant", "becoming a voter"],
  ])("asks for its role once it has caught up (%#)", (own, peerType, summary) => {
    expect(joinStep(own, members, CAUGHT_UP)).toMatchObject({ edit: { joining: [{ peerType }] }, summary });
  });
});
