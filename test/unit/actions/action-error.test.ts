import { expect, test } from "vitest";
import { IncompleteError, PostconditionError, undoArguments } from "../../../src/actions/action-error.ts";

test.each([
  [{ outcome: "not-applied" }, ""],
  [new PostconditionError(["/a"], "changed"), ""],
  [{ outcome: "unknown" }, "At least "],
  [new Error("interrupted"), "At least "],
])("the count after %j is introduced by %j", (cause, prefix) => {
  expect(
    new IncompleteError(cause, { done: 1, total: 2, path: "/a", since: "0x1", verb: "written" }),
  ).toMatchObject({ message: `${prefix}1 of 2 znodes of /a were written.`, cause, undo: { path: "/a" } });
});

test.each([
  [{}, undefined],
  [{ zxid: "0x2" }, "undo 0x2 '/a b'"],
  [{ zxid: "0x2", deletion: { session: "0xa", since: "0x1" } }, "undo --from 0x1 --deleted-by 0xa '/a b'"],
])("the undo of %j has the arguments %s", (fields, text) => {
  expect(undoArguments({ path: "/a b", ...fields })).toBe(text);
});
