import { createPrng } from "../../src/base/prng.ts";
import type { Client, CreateOp } from "../../src/client/index.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";

/** A wide tree has all znodes under one parent. A deep one has chains of up to 20, and a bushy one up to 200 siblings. */
export type Shape = "wide" | "deep" | "bushy";

/** The root of every generated tree. */
export const TREE = "/tree";

/** The `size` znodes of a tree, parents first. The seed decides their names, the branches and 50 to 150 bytes of data. */
export function treeOf(shape: Shape, size: number, seed: number): CreateOp[] {
  const rng = createPrng(seed);
  const znodes: CreateOp[] = [{ type: "create", path: TREE }];
  let parent = TREE;
  let left = 0;
  while (znodes.length < size) {
    const isTop = shape === "wide" || left-- === 0;
    const path = `${isTop ? TREE : parent}/${rng.below(1e6).toString(36)}-${znodes.length}`;
    znodes.push({ type: "create", path, data: Buffer.from(rng.bytes(25 + rng.below(51))).toString("hex") });
    if (isTop) left = rng.below(shape === "deep" ? 20 : 200);
    if (isTop || shape === "deep") parent = path;
  }
  return znodes;
}

/** Creates the znodes in pipelined multis. */
export async function plant(zk: Client, znodes: readonly CreateOp[]): Promise<void> {
  await forEachIndex(Math.ceil(znodes.length / 500), 4, (at) =>
    zk.multi(znodes.slice(500 * at, 500 * at + 500)),
  );
}
