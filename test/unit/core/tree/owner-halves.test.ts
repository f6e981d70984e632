import { expect, test } from "vitest";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { apply, createBody, deleteBody, newTree, OPEN } from "../../../support/data/tree.ts";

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

test("sessions whose ids share one half keep their own ephemerals", () => {
  const tree = newTree();
  const owners = [new Int64(1, 1), new Int64(2, 1), new Int64(2, 2)];
  for (const name of "abc")
    for (const [at, owner] of owners.entries())
      apply(tree, 1, createBody(`/${name}${at}`, null, { ephemeral: true }), { session: owner });
  for (const at of owners.keys()) apply(tree, 2, deleteBody(`/b${at}`));
  expect(owners.map((owner) => tree.ephemeralsOf(owner).join())).toEqual(["/a0,/c0", "/a1,/c1", "/a2,/c2"]);
});
