// Races between `find --delete` and an application, on a server without checkStat.
import { expect, vi } from "vitest";
import { applyDeletion, planDeletion } from "../../../src/actions/delete-found.ts";
import { type Client, type CreateOptions, op, READ_ACL, type WriteOp } from "../../../src/client/index.ts";

type Race = (zk: Client, root: string) => Promise<void>;
type Kind = Pick<CreateOptions, "mode" | "acl">;

/** Changes one of three matches just before the nth txn that deletes anything. */
function race(nth: number, kind: Kind, change: (path: string, kind: Kind) => WriteOp[]): Race {
  return async (zk, root) => {
    const signal = new AbortController().signal;
    const path = `${root}/b`;
    await zk.multi([op.create(root), ...["a", "b", "c"].map((name) => op.create(`${root}/${name}`, kind))]);
    const plan = await planDeletion(zk, root, { kinds: ["persistent", "ephemeral"] }, { signal });
    const multi = zk.multi.bind(zk);
    let txns = 0;
    using _ = vi.spyOn(zk, "multi").mockImplementation(async (operations) => {
      if (operations.some(({ type }) => type === "delete") && ++txns === nth) {
        const children = change === recreate ? (await zk.children(path)).children : [];
        await multi([...children.map((name) => op.delete(`${path}/${name}`)), ...change(path, kind)]);
      }
      return multi(operations);
    });
    expect(await applyDeletion(zk, plan, { signal, znodesPerSecond: 5000 })).toBe(2);
    expect([(await zk.children(root)).children, await zk.countDescendants(root)]).toEqual([["b"], 1]);
  };
}

const recreate = (path: string, kind: Kind) => [op.delete(path), op.create(path, kind)];

export const DELETE_RACES: [string, Race][] = Object.entries({
  "a znode that is recreated before its pin": race(1, {}, recreate),
  "a znode that is recreated after its pin": race(2, {}, recreate),
  "a znode that an ephemeral replaces": race(1, {}, (path) => recreate(path, { mode: "ephemeral" })),
  "a znode that gets new data": race(2, {}, (path) => [op.set(path, "new")]),
  "a znode that has had a child": race(2, {}, (path) => [op.create(`${path}/x`), op.delete(`${path}/x`)]),
  "a recreated ephemeral": race(1, { mode: "ephemeral" }, recreate),
  // Four rejected pins come first: that of the batch, and one for each znode.
  "a recreated read-only znode": race(5, { acl: READ_ACL }, recreate),
});
