import { describe, expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { DataTree } from "../../../../src/core/tree/data-tree.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { TxnBody } from "../../../../src/protocol/txn.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";

function start(children: number) {
  const tree = new DataTree({ hasDigest: false, hasExtendedTypes: false, emulate353TTLNodes: false });
  let zxid = 0;
  const apply = (body: TxnBody) => {
    const header = { clientId: Int64.ZERO, cxid: 0, zxid: ++zxid as Zxid, time: 0, type: body.type };
    expect(tree.apply(header, body, NO_CHANGE_SINK).err).toBe(0);
  };
  const create = (path: string) =>
    apply({ type: OpCode.create, path, data: null, acl: [], ephemeral: false, parentCVersion: -1 });
  const remove = (path: string) => apply({ type: OpCode.delete, path });
  const names = Array.from({ length: children }, (_, i) => `é${i}`);
  for (const path of ["/top", "/top/list", ...names.map((name) => `/top/list/${name}`)]) create(path);
  const listed = () => {
    const writer = new JuteWriter();
    tree.writeChildNames(tree.lookup("/top/list"), writer);
    return writer.bytes();
  };
  const visitsOf = (read: () => unknown) => {
    const before = tree.visits;
    read();
    return tree.visits - before;
  };
  return { tree, names, create, remove, listed, visitsOf };
}

function encoded(names: readonly string[]): Buffer {
  const writer = new JuteWriter();
  writer.writeInt(names.length);
  for (const name of names) writer.writeString(name);
  return writer.bytes();
}

describe("a large list of children", () => {
  it.each([1030, 3000])("is exact after any changes, starting from %i children", (children) => {
    const { names, create, remove, listed } = start(children);
    const rng = createPrng(children);
    for (let round = 0; round < 1200; round++) {
      for (let left = rng.below(round % 100 === 0 ? 200 : 6); left > 0; left--) {
        const at = [0, names.length - 1, rng.below(names.length), -1, -1, -1][rng.below(6)]!;
        if (at >= 0) remove(`/top/list/${names.splice(at, 1)[0]}`);
        else create(`/top/list/${names[names.push(`${round}-${left}`) - 1]}`);
      }
      expect(listed().equals(encoded(names)), `round ${round}`).toBe(true);
    }
  });

  it("is re-encoded only near a change", () => {
    const { create, remove, listed, visitsOf } = start(20_000);
    expect(visitsOf(listed)).toBe(20_000);
    expect(visitsOf(listed)).toBe(0);
    remove("/top/list/é7000");
    create("/top/list/new");
    expect(visitsOf(listed)).toBeLessThan(2000);
  });
});

describe("the count of a large subtree", () => {
  it("needs one walk, and then tracks changes at any depth", () => {
    const { tree, create, remove, visitsOf } = start(2000);
    const count = () => tree.countDescendants(tree.lookup("/top"));
    expect(visitsOf(count)).toBe(2001);
    for (const path of ["/top/list/é5/deep", "/top/other", "/outside"]) create(path);
    remove("/top/list/é6");
    expect([visitsOf(count), count()]).toEqual([0, 2002]);
  });

  it("is not inherited by the znode that reuses its row", () => {
    const { tree, names, create, remove } = start(2000);
    const row = tree.lookup("/top/list");
    tree.countDescendants(row);
    for (const path of [...names.map((name) => `/top/list/${name}`), "/top/list"]) remove(path);
    create("/new");
    expect([tree.lookup("/new"), tree.countDescendants(row)]).toEqual([row, 0]);
  });
});
