import { expect, test } from "vitest";
import {
  adminEnvironment,
  nextSteps,
  refreshedEnvironment,
} from "../../../../../src/tools/apply/directory/instructions.ts";
import { HOSTS, plans } from "../../../../support/apply/plans.ts";

const planWith = plans();

test("admin.env follows a directory with a space in its name", () => {
  const plan = planWith({}, { hosts: [{ id: 1, name: "::1" }] });
  expect(refreshedEnvironment(adminEnvironment({ ...plan, directory: "/old copy" }), plan)).toBe(
    adminEnvironment(plan),
  );
  expect(adminEnvironment(plan)).toContain("[::1]:2281");
});

test("the advice counts all members, and reminds of the shared backups for added hosts", () => {
  const advice = nextSteps(planWith(), HOSTS.slice(1), true);
  expect(advice).not.toContain("odd number");
  expect(advice).toContain("backup.to");
});
