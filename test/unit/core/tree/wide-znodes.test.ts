import { expect, test } from "vitest";
import { apply, createBody, newTree } from "../../../support/data/tree.ts";

test("the eight largest child lists are found, even if their latest names are short", () => {
  const tree = newTree();
  for (let parent = 0; parent < 10; parent++) {
    apply(tree, 1, createBody(`/${parent}`));
    for (let at = 0; at < 30 + parent; at++)
      apply(tree, 1, createBody(`/${parent}/${String(at).padEnd(996, "x")}`));
    apply(tree, 1, createBody(`/${parent}/${"y".repeat(96)}`));
  }
  const largest = (min: number) => tree.largestChildLists(min).map(([row, size]) => [tree.pathOf(row), size]);
  expect(
    largest(0)
      .map(([path]) => path)
      .join(""),
  ).toBe("/9/8/7/6/5/4/3/2");
  expect(largest(38_100)).toEqual([
    ["/9", 39_100],
    ["/8", 38_100],
  ]);
  expect(largest(38_101)).toEqual([["/9", 39_100]]);
});
