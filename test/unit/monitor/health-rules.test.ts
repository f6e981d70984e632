import { expect, test } from "vitest";
import { hasHiddenMembers } from "../../../src/monitor/health-rules.ts";
import type { MemberRole } from "../../../src/monitor/types.ts";

test.each<[MemberRole[], boolean]>([
  [["unreachable", "unreachable"], true],
  [["observer", "unreachable", "unreachable"], true],
  [["follower", "unreachable"], false],
  // The leader may be the only voter.
  [["unreachable"], false],
  [["observer", "unreachable"], false],
])("a leader without metrics, beside %j, proves that a hidden member serves: %s", (others, isProof) => {
  const roles: MemberRole[] = ["leader", ...others];
  expect(hasHiddenMembers(roles.map((role) => ({ role, numbers: {} })))).toBe(isProof);
});
