import { expect, test } from "vitest";
import { withDescendants } from "../../../src/tools/process-tree.ts";

test("descendants of every level are found, also after process ids have wrapped", () => {
  const parents = { 2: 3, 3: 9, 4: 1, 5: 9, 9: 1 };
  const all = Object.entries(parents).map(([pid, parent]) => ({
    pid: Number(pid),
    parent,
    group: 1,
    session: 1,
  }));
  expect(withDescendants(all, ({ pid }) => pid === 9).map(({ pid }) => pid)).toEqual([9, 3, 5, 2]);
});
