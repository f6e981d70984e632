import { describe, expect, it } from "vitest";
import { bootstrapBlocker, joinStep } from "../../../../src/core/members/join-rules.ts";
import type { MemberRequest } from "../../../../src/core/members/member-change.ts";
import { isInSync, planMemberChange } from "../../../../src/core/members/member-change.ts";
import { type MemberProbe, parseProbe } from "../../../../src/core/members/member-status.ts";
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
