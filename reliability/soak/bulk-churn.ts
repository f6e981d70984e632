import assert from "node:assert/strict";
import { type Client, op } from "../../src/client/index.ts";

/** The servers' `treeMemoryLimit`. The live data stays below a third of it, unlike the memory that is never compacted. */
export const TREE_BYTES_MAX: number = 48 * 1024 * 1024;
const BATCH_BYTES = 6_000_000;
/** Each step writes or deletes about this much. */
const STEP_BYTES = 300_000;
const KEPT_ONE_IN = 20;
/** The survivors of a batch are deleted this many batches later. */
const BATCHES_KEPT = 20;

/**
 * Writes batches of values, each with another size, and deletes all but a few scattered ones. Those keep every block of
 * their batch in use. Each step is one request.
 */
export async function* bulkChurn(client: Client): AsyncGenerator<void, never> {
  const survivors: { readonly paths: string[]; readonly data: Buffer }[] = [];
  for (let batch = 0; ; batch++) {
    // From 200 bytes to 50 kB, in an order that does not repeat.
    const data = Buffer.alloc(Math.round(200 * 2 ** (8 * ((batch * Math.SQRT2) % 1))), batch);
    const paths = Array.from({ length: BATCH_BYTES / data.length }, (_, at) => `/bulk/${batch}-${at}`);
    const inSteps = async function* (all: readonly string[], request: (paths: string[]) => Promise<unknown>) {
      const count = Math.ceil(STEP_BYTES / data.length);
      for (let at = 0; at < all.length; at += count) yield void (await request(all.slice(at, at + count)));
    };
    const remove = (some: string[]) => client.multi(some.map((path) => op.delete(path)));
    yield* inSteps(paths, (some) => client.multi(some.map((path) => op.create(path, { data }))));
    yield* inSteps(
      paths.filter((_, at) => at % KEPT_ONE_IN > 0),
      remove,
    );
    survivors.push({ paths: paths.filter((_, at) => at % KEPT_ONE_IN === 0), data });
    const oldest = survivors.length > BATCHES_KEPT ? survivors.shift() : undefined;
    if (oldest === undefined) continue;
    for (const found of await Promise.all(oldest.paths.map((path) => client.get(path))))
      assert(oldest.data.equals(found.data!), "a value has changed");
    await remove(oldest.paths);
  }
}
