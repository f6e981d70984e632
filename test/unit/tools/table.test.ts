import { expect, test } from "vitest";
import { formatTable } from "../../../src/tools/table.ts";

test.each([
  [1, ["aa", "b"]],
  [6, ["aa", "b"]],
  [7, ["aa    1", "b   100"]],
  [10, ["aa    1", "b   100  x"]],
])("a table of width %i has the columns that fit", (widthMax, lines) => {
  expect(
    formatTable(
      [
        ["aa", "1"],
        ["b", "100", "x"],
      ],
      { widthMax, rightAligned: [1] },
    ),
  ).toEqual(lines);
});

test("wide and combining characters keep the columns aligned", () => {
  expect(
    formatTable([
      ["北京", "1"],
      ["abc", "2"],
      ["e\u0301", "3"],
    ]),
  ).toEqual(["北京  1", "abc   2", "e\u0301     3"]);
});
