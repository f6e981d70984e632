import { expect, test } from "vitest";
import { candidatesOf } from "../../../../../src/actions/undo/suggestion/deletion-candidates.ts";

test.each([
  ["/app/q/entry-0000000001", true],
  ["/app/run-0000000001/q/entry-0000000001", true],
  ["/app/run-0000000001/settings", false],
])("the deletion of %s may be a finished job: %s", (path, mayBeFinishedJobs) => {
  const deletion = { zxid: 1, timeMs: 0, session: "0x1", path, kind: "delete", hasData: true } as const;
  expect(candidatesOf("/app", [deletion])).toMatchObject([{ mayBeFinishedJobs }]);
});
