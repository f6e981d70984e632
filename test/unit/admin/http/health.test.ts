import { expect, test } from "vitest";
import { HEALTH_CHECKS } from "../../../../src/admin/http/health.ts";
import { fieldsInSrvr, NEXT_STEPS, safetyIn, safetyLines } from "../../../../src/admin/safety-report.ts";
import type { SafetyStatus } from "../../../../src/core/zab/lineage/safety-status.ts";
import { FakeAdminView } from "../../../support/admin/fake-admin-view.ts";

const SAFETY: SafetyStatus = {
  state: "halted",
  reason: "committed-txns-missing",
  server: 0,
  detail: "one\ntwo:\t three",
};

test.each([
  [true, "follower", { isJoining: true }, "not finished joining"],
  [true, "read-only", {}, "reads only"],
  [true, "leader", { safety: SAFETY }, "Server 0 has halted"],
  [false, "follower", { zabState: "election" }, "looking for a leader"],
  [false, "follower", { zabState: "discovery" }, "synchronising"],
  [false, "follower", { zabState: "synchronization" }, "synchronising"],
  [false, "leader", { zabState: "broadcast" }, "stopping"],
  [false, "standalone", null, "stopping"],
])(
  "a server (serving: %s) that is %s with %j is alive, but not ready",
  (serving, state, quorumView, reason) => {
    const view = Object.assign(new FakeAdminView(), { serving, state, quorumView } as object);
    expect(HEALTH_CHECKS["/health/live"]!(view).status).toBe(200);
    expect(HEALTH_CHECKS["/health/ready"]!(view)).toMatchObject({
      status: 503,
      body: { ready: false, reason: expect.stringContaining(reason) },
    });
  },
);

test.each(["halted", "staying-out"] as const)("the state %s can be read back from srvr", (state) => {
  const fields = fieldsInSrvr(safetyLines({ ...SAFETY, state }, 1).join(""));
  expect(fields).toMatchObject({ set_aside_doubtful: "1", safety_next_step: NEXT_STEPS[state] });
  expect(safetyIn(fields)).toEqual({ ...SAFETY, state, detail: "one two: three" });
});
