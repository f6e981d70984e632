import { expect, it } from "vitest";
import { NODE_VERSIONS } from "../../../scripts/install-cached.mjs";
import { mayUseInternals, NODE_MAJOR_TESTED } from "../../../src/base/node-internals.ts";

const TESTED = { node: `${NODE_MAJOR_TESTED}.99.0` };
const NEWER = { node: `${NODE_MAJOR_TESTED + 1}.0.0` };

it.each([
  [TESTED, undefined, true],
  [TESTED, "", true],
  [TESTED, "true", false],
  [TESTED, "ture", false],
  [NEWER, undefined, false],
  [NEWER, "False\r", true],
  [{ ...TESTED, bun: "1" }, "false", false],
  [{ ...TESTED, deno: "2" }, "false", false],
])("%j with MENAGERIE_PLAIN_STREAMS=%j relies on Node's internals: %s", (versions, value, expected) => {
  expect(mayUseInternals(versions, () => value)).toBe(expected);
});

it("counts only a version as tested on which CI runs", () => {
  expect(Number.parseInt(NODE_VERSIONS.at(-1)!, 10)).toBe(NODE_MAJOR_TESTED);
});
