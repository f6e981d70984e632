import { expect, test } from "vitest";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { apply, newTree, OPEN } from "../../../support/data/tree.ts";

test.each([
  [0, 7],
  [7, 0],
])("an ephemeral keeps an owner with the halves %i and %i", (hi, lo) => {
  const tree = newTree();
  const session = new Int64(hi, lo);
  apply(
    tree,
    1,
    { type: OpCode.create, path: "/e", data: null, acl: OPEN, ephemeral: true, parentCVersion: 1 },
    { session },
  );
  expect(tree.ephemeralOwner(tree.lookup("/e")).key).toBe(session.key);
});
