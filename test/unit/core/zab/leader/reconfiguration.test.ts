import { expect, test } from "vitest";
import { Reconfiguration } from "../../../../../src/core/zab/leader/reconfiguration.ts";
import { makeZxid, ZXID_NONE } from "../../../../../src/protocol/zxid.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";
import { leaderParts, proposedReconfig } from "../../../../support/zab/leader-parts.ts";

function leading() {
  const parts = leaderParts({ setLastSeen() {} });
  const reconfiguration = new Reconfiguration(parts.context, parts.learners);
  const remove = (leavingServers: string) =>
    reconfiguration.decide(
      { joiningServers: null, newMembers: null, leavingServers, curConfigId: ZXID_NONE },
      makeZxid(1, 1),
    );
  return { ...parts, reconfiguration, remove };
}

test.each([{ phase: "syncing" }, { isObserver: true }] as const)(
  "a voter with %j is not in the new quorum",
  (fields) => {
    const { join, remove } = leading();
    join(2, fields);
    expect(remove("4,5")).toBeTypeOf("number");
    join(2);
    expect(remove("4,5")).toContain("version=100000001");
  },
);

test("writes resume if a leader that was to leave still leads after the commit", () => {
  const { join, reconfiguration, remove } = leading();
  for (const sid of [2, 3, 4]) join(sid);
  remove("1");
  reconfiguration.propose();
  expect(reconfiguration.isLeaving).toBe(true);
  reconfiguration.committed(membershipOf(5));
  expect(reconfiguration.isLeaving).toBe(false);
});

test("server 0 can be designated", () => {
  const { join, reconfiguration } = leading();
  const three = membershipOf(3);
  const reconfig = { ...three, servers: three.servers.map((each, at) => ({ ...each, id: 2 * at })) };
  const { acked: zxid } = join(0, { acked: makeZxid(1, 1) });
  expect(reconfiguration.designate(proposedReconfig(reconfig, zxid))).toBe(0);
});
