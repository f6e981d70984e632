import { expect, test, vi } from "vitest";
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

test("colours take no room, and no text needs the segmenter that small ICU lacks", () => {
  using segment = vi.spyOn(Intl.Segmenter.prototype, "segment");
  expect(
    formatTable([
      ["\u001b[31mä\u001b[0m", "1"],
      ["🙂é", "2"],
    ]),
  ).toEqual(["\u001b[31mä\u001b[0m    1", "🙂é  2"]);
  expect(segment).not.toHaveBeenCalled();
});
