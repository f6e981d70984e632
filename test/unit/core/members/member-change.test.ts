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
    ["2 voters, 1 stopped voter", { kind: "add", server: server(4) }, "1 edits: voters 1 2 3, observers 4"],
    ["3 voters", { kind: "add", server: server(3) }, "0 edits: voters 1 2 3"],
    ["3 voters, 1 observer", { kind: "promote", id: 4 }, "1 edits: voters 1 2 3 4"],
    ["1 voter, 1 observer", { kind: "promote", id: 2 }, "2 edits: voters 1 2"],
    ["5 voters", { kind: "remove", ids: [4, 5, 6] }, "1 edits: voters 1 2 3"],
    ["3 voters, 2 stopped voters", { kind: "remove", ids: [4, 5] }, "1 edits: voters 1 2 3"],
    ["2 voters, 1 stopped voter", { kind: "remove", ids: [3] }, "1 edits: voters 1 2"],
    ["2 voters, 1 stopped voter, 1 observer", { kind: "replace", id: 3, by: 4 }, "1 edits: voters 1 2 4"],
    [
      "2 voters, 1 stopped voter",
      { kind: "move", server: server(3, "participant", "new") },
      "1 edits: voters 1 2, observers 3",
    ],
  ])("is planned for %s: %j", (ensemble, request, expected) => {
    expect(outcome(ensemble, request)).toBe(expected);
  });

  it.each<[string, MemberRequest, RegExp]>([
    ["3 voters", { kind: "add", server: server(3, "participant", "other") }, /at another address/],
    ["3 voters", { kind: "add", server: server(4, "participant", "zk2") }, /server 2 has the address/],
    ["3 voters, 1 lagging observer", { kind: "promote", id: 4 }, /server 4 is behind/],
    ["3 voters, 1 stopped observer", { kind: "promote", id: 4 }, /server 4 is unreachable/],
    [
      "2 voters, 1 stopped voter, 1 observer",
      { kind: "promote", id: 4 },
      /needs 3 of the 4 .* only 2 .*server 3 is unreachable/,
    ],
    ["3 voters", { kind: "promote", id: 4 }, /not a member/],
    ["2 voters, 1 stopped voter", { kind: "remove", ids: [2] }, /needs 2 of the 2 .*server 3 is unreachable/],
    ["3 voters", { kind: "remove", ids: [1, 2, 3] }, /no voter would remain/],
    ["2 voters, 1 stopped voter, 1 observer", { kind: "replace", id: 2, by: 4 }, /needs 2 of the 3/],
    ["3 voters, 1 lagging observer", { kind: "replace", id: 3, by: 4 }, /server 4 is behind/],
    ["3 voters", { kind: "move", server: server(3, "participant", "new") }, /still running/],
  ])("is rejected even if forced for %s: %j", (ensemble, request, reason) => {
    expect(outcome(ensemble, request, true)).toMatch(reason);
  });

  it.each(["3 voters", "4 voters, 1 stopped voter"])(
    "must be forced if %s would no longer survive a failure",
    (ensemble) => {
      const request = { kind: "remove", ids: [1] } as const;
      expect(outcome(ensemble, request)).toMatch(/--force/);
      expect(outcome(ensemble, request, true)).toMatch(/^1 edits/);
    },
  );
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
  const step = (ensemble: string, progress: object, own = server(4)) =>
    joinStep(own, statesOf(ensemble).membership, {
      isCaughtUp: false,
      isShutOut: false,
      wasListed: false,
      ...progress,
    });
  const entersAs = (peerType: string) => ({ edit: { joining: [{ id: 4, peerType }] } });

  it("becomes a voter only when it has caught up", () => {
    expect(step("3 voters, 1 observer", {}).kind).toBe("wait");
    expect(step("3 voters", {}).kind).toBe("wait");
    expect(step("3 voters", { isShutOut: true })).toMatchObject(entersAs("observer"));
    expect(step("3 voters, 1 observer", { isCaughtUp: true })).toMatchObject(entersAs("participant"));
  });

  it("stays an observer if that is its configured role", () => {
    expect(step("3 voters, 1 observer", { isCaughtUp: true }, server(4, "observer")).kind).toBe("done");
  });

  it("does not undo its removal", () => {
    expect(step("3 voters", { isCaughtUp: true, wasListed: true }).kind).toBe("removed");
  });
});

describe("a plan", () => {
  it("does not move a server that runs without serving", () => {
    const states = statesOf("3 voters");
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
    expect(
      planMemberChange(statesOf("3 voters, 1 observer"), { kind: "remove", ids: [9, 4, 4] }).edits,
    ).toEqual([{ joining: [], leaving: [4] }]);
  });

  it("promotes a second voter in two steps, however many observers there are", () => {
    expect(outcome("1 voter, 2 observers", { kind: "promote", id: 2 })).toBe(
      "2 edits: voters 1 2, observers 3",
    );
  });

  it("accepts a server with only a secure client port", () => {
    expect(
      outcome("3 voters", {
        kind: "add",
        server: { ...server(4), client: null, secureClient: server(4).client },
      }),
    ).toBe("1 edits: voters 1 2 3, observers 4");
  });

  it("counts a member of an ensemble without txns as caught up", () => {
    expect(
      isInSync(
        {
          ...statesOf("1 voter"),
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
    ["1 voter, 2 stopped voters", { kind: "move", server: server(1) }, "server 1 has that address already"],
    ["1 voter, 2 stopped voters", { kind: "promote", id: 2 }, "server 2 is a voter already"],
    ["1 voter, 2 stopped voters", { kind: "remove", ids: [7] }, "no such server is a member"],
    [
      "1 voter, 2 stopped voters",
      { kind: "replace", id: 7, by: 1 },
      "server 7 is not a member, and server 1 is a voter",
    ],
  ])("%s: %j", (ensemble, request, summary) => {
    expect(planMemberChange(withGroups(ensemble), request)).toEqual({ edits: [], summary });
  });
});

it.each<[string, MemberRequest, RegExp]>([
  ["3 voters", { kind: "move", server: moved(7) }, /^server 7 is not a member/],
  ["3 voters", { kind: "replace", id: 1, by: 1 }, /cannot replace itself/],
  ["3 voters", { kind: "replace", id: 1, by: 7 }, /^server 7 is not a member/],
  ["3 voters, 1 observer", { kind: "replace", id: 7, by: 4 }, /^server 7 is not a member/],
  [
    "5 voters, 1 lagging observer",
    { kind: "replace", id: 5, by: 6 },
    /^server 6 is behind the leader. Only a server that has caught up/,
  ],
  [
    "3 voters, 1 lagging observer",
    { kind: "promote", id: 4 },
    /^server 4 is behind the leader. Only a server that has caught up/,
  ],
  [
    "1 voter, 1 observer",
    { kind: "replace", id: 1, by: 2 },
    /only 0 can confirm it. Promote the new server first/,
  ],
  ["3 voters", { kind: "add", server: parseServerLine(4, "zk4:2888:3888", false) }, /needs a client port/],
])("%s rejects %j", (ensemble, request, reason) => {
  expect(outcome(ensemble, request, true)).toMatch(reason);
});

it("an observer that replaces an observer gets no vote", () => {
  expect(outcome("3 voters, 2 observers", { kind: "replace", id: 4, by: 5 })).toBe(
    "1 edits: voters 1 2 3, observers 5",
  );
});

it("a change of observers does not depend on the voters' health", () => {
  expect(outcome("1 voter, 2 stopped voters, 1 observer", { kind: "remove", ids: [4] })).toBe(
    "1 edits: voters 1 2 3",
  );
});

function withGroups(ensemble: string) {
  const states = statesOf(ensemble);
  return { ...states, membership: { ...states.membership, hierarchy: { groups: [], weights: [] } } };
}

it("an ensemble with groups is left to reconfig", () => {
  const states = withGroups("3 voters");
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
  ["5 voters", 2],
  ["4 voters, 1 stopped voter, 1 observer", 1],
  ["1 voter, 2 stopped voters", 0],
])("%s tolerates %i failures", (ensemble, count) => {
  expect(failuresTolerated(statesOf(ensemble), statesOf(ensemble).membership)).toBe(count);
});

it("edits leave the members sorted by id", () => {
  const edits = [
    { joining: [], leaving: [1] },
    { joining: [server(1)], leaving: [] },
  ];
  expect(applyEdits(statesOf("3 voters").membership, edits).servers.map(({ id }) => id)).toEqual([1, 2, 3]);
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
  const members = statesOf("3 voters, 1 observer").membership;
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
