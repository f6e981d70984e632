import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { randomWrite, submit } from "../../../support/core/random-writes.ts";
import { closeSession, create } from "../../../support/wire/requests.ts";

/** Runs random writes and session ends. Commits lag behind by up to `lagMax` txns. */
function outcome(seed: number, lagMax: number) {
  const rng = createPrng(seed);
  const server = new CoreHarness();
  const clients = Array.from({ length: 8 }, () => server.connect());
  const open = [...clients];
  submit(open[0]!, create("/a"), create("/a/b"));
  server.autoPersist = false;
  for (let step = 1; step <= 100; step++) {
    server.setWall(step);
    submit(open[rng.below(2)]!, randomWrite(rng));
    if (step % 15 === 0) submit(open.shift()!, closeSession);
    server.persist(Math.max(0, server.unpersisted - lagMax));
  }
  server.persist();
  expect(server.digestMismatches).toEqual([]);
  const replies = clients.map(({ frames }) => frames.map((frame) => frame.toString("hex")));
  return { replies, digest: String(server.machine.database.tree.treeDigest()) };
}

test("bulk writes, failing multis and session ends have the same results however far commits lag", () => {
  for (let seed = 1; seed <= 10; seed++) {
    const sequential = outcome(seed, 0);
    for (const lagMax of [3, 20]) expect(outcome(seed, lagMax), `seed ${seed}`).toEqual(sequential);
  }
});
