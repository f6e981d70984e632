import { expect, test } from "vitest";
import { serverToSave } from "../../../../src/server/ensemble/member-storage.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";

test.each([
  ["leader", false, true],
  ["follower", false, true],
  ["observer", true, true],
  ["observer", false, false],
  ["read-only", true, false],
] as const)(
  "role %s, observer.syncEnabled=%s: a snapshot may be written: %s",
  (role, observersPersist, isSaved) => {
    const server = newMachine({ role });
    expect(serverToSave({ server }, observersPersist)).toBe(isSaved ? server : undefined);
  },
);

test("a member that does not serve writes no snapshot", () => {
  expect(serverToSave({ server: null }, true)).toBeUndefined();
});
