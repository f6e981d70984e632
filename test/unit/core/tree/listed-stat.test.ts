import { expect, test } from "vitest";
import { listedStat } from "../../../../src/core/tree/listed-stat.ts";
import { apply, createBody, newTree } from "../../../support/data/tree.ts";

test.each([
  [1, 1],
  [2, 3],
])("with %i children, of which one is unlisted, the pzxid is %i", (count, pzxid) => {
  const tree = newTree();
  const { stat } = apply(tree, 1, createBody("/a"));
  for (let at = 0; at < count; at++) apply(tree, 2 + at, createBody(`/a/${at}`));
  expect(listedStat(tree.stat(tree.lookup("/a")))).toEqual({
    ...stat,
    cversion: count - 1,
    numChildren: count - 1,
    pzxid,
  });
});
