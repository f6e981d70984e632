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
  isInSync,
  type MemberRequest,
  planMemberChange,
} from "../../../../src/core/members/member-change.ts";
import {
  joiningLine,
  type MemberProbe,
  parseProbe,
  UNREACHABLE,
} from "../../../../src/core/members/member-status.ts";
import { parseServerLine } from "../../../../src/core/quorum/server-line.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { outcome, server, statesOf } from "../../../support/core/member-states.ts";

describe("a membership change", () => {
  it.each<[string, MemberRequest, string]>([
    ["VVv", { kind: "add", server: server(4) }, "1 edits: 1 2 3 4o"],
    ["VVV", { kind: "add", server: server(3) }, "0 edits: 1 2 3"],
    ["VVVO", { kind: "promote", id: 4 }, "1 edits: 1 2 3 4"],
    ["VO", { kind: "promote", id: 2 }, "2 edits: 1 2"],
    ["VVVVV", { kind: "remove", ids: [4, 5, 6] }, "1 edits: 1 2 3"],
    ["VVVvv", { kind: "remove", ids: [4, 5] }, "1 edits: 1 2 3"],
    ["VVv", { kind: "remove", ids: [3] }, "1 edits: 1 2"],
    ["VVvO", { kind: "replace", id: 3, by: 4 }, "1 edits: 1 2 4"],
    ["VVv", { kind: "move", server: server(3, "participant", "new") }, "1 edits: 1 2 3o"],
  ])("is planned for %s: %j", (letters, request, expected) => {
    expect(outcome(letters, request)).toBe(expected);
  });

  it.each<[string, MemberRequest, RegExp]>([
    ["VVV", { kind: "add", server: server(3, "participant", "other") }, /at another address/],
    ["VVV", { kind: "add", server: server(4, "participant", "zk2") }, /server 2 has the address/],
    ["VVVb", { kind: "promote", id: 4 }, /server 4 is behind/],
    ["VVVo", { kind: "promote", id: 4 }, /server 4 is unreachable/],
    ["VVvO", { kind: "promote", id: 4 }, /needs 3 of the 4 .* only 2 .*server 3 is unreachable/],
    ["VVV", { kind: "promote", id: 4 }, /not a member/],
    ["VVv", { kind: "remove", ids: [2] }, /needs 2 of the 2 .*server 3 is unreachable/],
    ["VVV", { kind: "remove", ids: [1, 2, 3] }, /no voter would remain/],
    ["VVvO", { kind: "replace", id: 2, by: 4 }, /needs 2 of the 3/],
    ["VVVb", { kind: "replace", id: 3, by: 4 }, /server 4 is behind/],
    ["VVV", { kind: "move", server: server(3, "participant", "new") }, /still running/],
  ])("is rejected even if forced for %s: %j", (letters, request, reason) => {
    expect(outcome(letters, request, true)).toMatch(reason);
  });

  it.each(["VVV", "VVVVv"])("must be forced if %s would no longer survive a failure", (letters) => {
    const request = { kind: "remove", ids: [1] } as const;
    expect(outcome(letters, request)).toMatch(/--force/);
    expect(outcome(letters, request, true)).toMatch(/^1 edits/);
  });
});

describe("creating an ensemble", () => {
  const empty = parseProbe("not serving\nJoining: new\n");
  const facts = (other: MemberProbe) => ({
    id: 1,
    isPermitted: true,
    isNew: true,
    seeds: new Map(Object.entries({ a: empty, b: other })),
  });

  it("is allowed for server 1 with permission if every seed is new", () => {
    expect(bootstrapBlocker(facts(empty))).toBeUndefined();
  });

  it.each([{ id: 2 }, { isPermitted: false }, { isNew: false }])("is not allowed with %j", (change) => {
    expect(bootstrapBlocker({ ...facts(empty), ...change })).toBeDefined();
  });

  it.each(["", "not serving\n", "not serving\nJoining: returning\n", "Mode: standalone\n"])(
    "is not allowed if a seed replies %j",
    (answer) => expect(bootstrapBlocker(facts(parseProbe(answer)))).toBeDefined(),
  );
});

describe("a joining server", () => {
  const step = (letters: string, progress: object, own = server(4)) =>
    joinStep(own, statesOf(letters).membership, {
      isCaughtUp: false,
      isShutOut: false,
      wasListed: false,
      ...progress,
    });
  const entersAs = (peerType: string) => ({ edit: { joining: [{ id: 4, peerType }] } });

  it("becomes a voter only when it has caught up", () => {
    expect(step("VVVO", {}).kind).toBe("wait");
    expect(step("VVV", {}).kind).toBe("wait");
    expect(step("VVV", { isShutOut: true })).toMatchObject(entersAs("observer"));
    expect(step("VVVO", { isCaughtUp: true })).toMatchObject(entersAs("participant"));
  });

  it("stays an observer if that is its configured role", () => {
    expect(step("VVVO", { isCaughtUp: true }, server(4, "observer")).kind).toBe("done");
  });

  it("does not undo its removal", () => {
    expect(step("VVV", { isCaughtUp: true, wasListed: true }).kind).toBe("removed");
  });
});

describe("a plan", () => {
  it("does not move a server that runs without serving", () => {
    const states = statesOf("VVV");
    const probes = new Map(states.probes).set(3, { state: "not serving" });
    expect(
      planMemberChange(
        { ...states, probes },
        { kind: "move", server: server(3, "participant", "new") },
        true,
      ),
    ).toEqual({ rejection: expect.stringContaining("still running") });
  });

  it("removes only members, each once", () => {
    expect(planMemberChange(statesOf("VVVO"), { kind: "remove", ids: [9, 4, 4] }).edits).toEqual([
      { joining: [], leaving: [4] },
    ]);
  });

  it("promotes a second voter in two steps, however many observers there are", () => {
    expect(outcome("VOO", { kind: "promote", id: 2 })).toBe("2 edits: 1 2 3o");
  });

  it("accepts a server with only a secure client port", () => {
    expect(
      outcome("VVV", { kind: "add", server: { ...server(4), client: null, secureClient: server(4).client } }),
    ).toBe("1 edits: 1 2 3 4o");
  });

  it("counts a member of an ensemble without txns as caught up", () => {
    expect(
      isInSync(
        {
          ...statesOf("V"),
          zxid: ZXID_ZERO,
          probes: new Map([[1, parseProbe("Zxid: 0x0\nMode: leader\n")]]),
        },
        1,
      ),
    ).toBe(true);
  });
});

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
  expect(parseProbe(response)).toEqual(probe);
  expect(showsEnsemble(parseProbe(response))).toEqual(provesEnsemble);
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
    expect(entryStep(moved(4), members)).toEqual(waits);
    expect(joinStep(moved(4), members, CAUGHT_UP)).toEqual(waits);
  });

  it("stays out with a copy of another machine's data directory", () => {
    expect(copiedIdentity(moved(2), members)).toMatchObject({ state: "staying-out", server: 2 });
    expect(copiedIdentity(server(2), members)).toBe(undefined);
    expect(copiedIdentity(server(5), members)).toBe(undefined);
  });

  it.each([
    [server(5), "participant", "joining as a voter"],
    [server(5, "observer"), "observer", "joining as an observer"],
    [server(4), "participant", "becoming a voter"],
  ])("asks for its role once it has caught up (%#)", (own, peerType, summary) => {
    expect(joinStep(own, members, CAUGHT_UP)).toMatchObject({ edit: { joining: [{ peerType }] }, summary });
  });
});
