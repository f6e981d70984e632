import { expect, test } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { childOf } from "../../../../src/protocol/path.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { FEW_PATHS, pick, randomWrite, submit } from "../../../support/core/random-writes.ts";
import { closeSession, create } from "../../../support/wire/requests.ts";

test("the counts of ephemerals by session and by nested subtree agree with a walk after any writes", () => {
  const rng = createPrng(1);
  const server = new CoreHarness();
  const { tree } = server.machine.database;
  const clients = [server.connect(), server.connect()];
  const walk = (path: string): string[] => [
    path,
    ...[...tree.childNames(tree.lookup(path))].flatMap((name) => walk(childOf(path, name))),
  ];
  for (let step = 1; step <= 400; step++) {
    submit(
      pick(rng, clients),
      randomWrite(rng),
      create(pick(rng, FEW_PATHS), { flags: pick(rng, [0, 1, 3]) }),
    );
    if (step % 20 === 0) {
      submit(clients.shift()!, closeSession);
      clients.push(server.connect());
    }
    if (step % 70 === 0) tree.ephemeralsBySubtree.keepOnly(["/a"]);
    const all = walk("/").filter((path) => tree.ownerKind(tree.lookup(path)) === "session");
    expect([tree.ephemeralCount, tree.ephemeralsBySubtree.count("/")]).toEqual([all.length, all.length]);
    for (const top of ["/a", "/a/b"])
      expect(tree.ephemeralsBySubtree.count(top)).toBe(
        all.filter((path) => `${path}/`.startsWith(`${top}/`)).length,
      );
    for (const { sessionId } of clients) {
      const own = all.filter((path) => tree.ephemeralOwner(tree.lookup(path)).equals(sessionId));
      expect([tree.ephemeralCountOf(sessionId), tree.ephemeralPathCharsOf(sessionId)]).toEqual([
        own.length,
        own.join("").length,
      ]);
    }
  }
});
