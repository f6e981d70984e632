import { Buffer } from "node:buffer";
import { expect, it } from "vitest";
import type { Rng } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { footprintOf } from "../../../../src/core/memory/memory-budget.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import type { LoggedTxn, TxnBody } from "../../../../src/protocol/txn.ts";
import { loadStream } from "../../../support/data/snapshot-stream.ts";
import { createBody, deleteBody, logged, newDatabase, writeSnapshot } from "../../../support/data/tree.ts";

/** Under any mix of sizes and deletions, a tree returns to about the size of a fresh one, and loses nothing. */

const MIB = 1024 * 1024;
/** `COMPACTION_SEEDS=n` runs more. */
const SEEDS = Array.from({ length: Number(process.env.COMPACTION_SEEDS ?? 2) }, (_, at) => at + 1);
const NOISE = Buffer.from(Array.from({ length: 400_000 }, (_, at) => (at * at) % 251));

/** Each returns the sizes of one batch. */
const MIXES: Record<string, (rng: Rng) => () => number> = {
  "tiny values": (rng) => () => rng.below(12),
  "one size for each batch": (rng) => {
    const size = 500 + rng.below(7000);
    return () => size;
  },
  "large values": (rng) => () => 8193 + rng.below(2 ** (10 + rng.below(9))),
  "all sizes": (rng) => () => rng.below(2 ** rng.below(16)),
};

class World {
  readonly database = newDatabase();
  readonly model = new Map<string, Uint8Array>();
  readonly log: LoggedTxn[] = [];
  readonly #rng: Rng;
  steps = 0;

  constructor(rng: Rng) {
    this.#rng = rng;
  }

  commit(body: TxnBody): void {
    this.log.push(logged(this.log.length + 1, body));
    this.database.applyTxn(this.log.at(-1)!, NO_CHANGE_SINK);
    if (this.#rng.below(500) === 0) this.compact(1);
  }

  compact(stepsMax: number): void {
    const { compaction } = this.database.tree;
    for (let left = stepsMax; left > 0 && compaction.isDue; left--, this.steps++) compaction.step();
  }

  #value(path: string, size: number): Uint8Array {
    const from = this.#rng.below(1000);
    return this.model.set(path, NOISE.subarray(from, from + size)).get(path)!;
  }

  /** Adds a batch, and then keeps a random share of all znodes. */
  churn(sizeOf: () => number): void {
    const rng = this.#rng;
    for (let bytes = 0; bytes < 12 * MIB;) {
      const path = `/${this.log.length}`;
      const size = sizeOf();
      this.commit(createBody(path, this.#value(path, size), { parentCVersion: this.log.length + 1 }));
      bytes += 400 + size;
    }
    const keptInHundred = [1, 5, 20, 50][rng.below(4)]!;
    for (const path of this.model.keys()) {
      if (rng.below(100) >= keptInHundred) {
        this.model.delete(path);
        this.commit(deleteBody(path));
      } else if (rng.below(4) === 0)
        this.commit({
          type: OpCode.setData,
          path,
          data: this.#value(path, sizeOf()),
          version: this.log.length,
        });
    }
  }

  expectModelIn({ tree }: World["database"]): void {
    expect(tree.childNames(tree.lookup("/")).slice(1).join()).toBe(
      [...this.model.keys()].join().replaceAll("/", ""),
    );
    for (const [path, data] of this.model)
      if (Buffer.compare(tree.data(tree.lookup(path))!, data) !== 0) expect.fail(`${path} has other data`);
    expect(tree.treeDigest().key).toBe(this.database.tree.treeDigest().key);
  }
}

const CASES = Object.keys(MIXES).flatMap((mix) => SEEDS.map((seed) => [mix, seed] as const));

it.each(CASES)("a tree gives back the memory of deleted znodes with %s (seed %i)", (mix, seed) => {
  const rng = createPrng(seed);
  const world = new World(rng);
  const { database } = world;
  world.churn(MIXES[mix]!(rng));

  // A fuzzy snapshot spans the next batches, and the steps of compaction between them.
  const zxid = database.lastProcessedZxid;
  const source = database.snapshotSource();
  const fuzzy = new JuteWriter();
  for (let batch = 0; batch < 2; batch++) {
    source.writeNext(fuzzy, database.tree.approximateDataBytes / 100);
    world.churn(MIXES[mix]!(rng));
  }
  world.compact(1000);
  while (!source.writeNext(fuzzy, MIB));
  expect([world.steps > 0, database.tree.compaction.isDue]).toEqual([true, false]);
  world.expectModelIn(database);

  const recovered = newDatabase();
  loadStream(Buffer.from(fuzzy.bytes()), recovered, zxid);
  for (const txn of world.log.slice(zxid)) recovered.applyTxn(txn, NO_CHANGE_SINK);
  world.expectModelIn(recovered);

  const fresh = newDatabase();
  loadStream(writeSnapshot(database, MIB).stream, fresh, database.lastProcessedZxid);
  world.expectModelIn(fresh);
  const churned = database.tree.memory();
  const loaded = fresh.tree.memory();
  expect(footprintOf(churned)).toBeLessThanOrEqual(1.5 * footprintOf(loaded));
  expect(churned.reservedBytes).toBeLessThanOrEqual(1.5 * loaded.reservedBytes + 4 * MIB);
});
