import { describe, expect, it } from "vitest";
import { inFullTier } from "../../support/suites/tiers.ts";
import { CURATOR, KAZOO } from "./shared-recipes.ts";
import { begin, ROUNDS, runPeer, section, sharedServer, TIMEOUT_MS } from "./shared-world.ts";

const TEST_TIMEOUT_MS = TIMEOUT_MS + 60_000;

// The recipes use only the client protocol, so they must behave the same on our server and on Apache's.
describe.each(["menagerie", ...inFullTier("apache-3.8")] as const)("recipes on %s, shared with", (kind) => {
  const startWorld = sharedServer(kind);

  it.each([...KAZOO, ...CURATOR])(
    "$peer: $name",
    async ({ name, peer, prepare, run }) => {
      await using world = await startWorld();
      const context = { zk: world.zk, rounds: ROUNDS };
      await prepare?.(context);
      const running = runPeer(peer, world.address, name, context.rounds);
      // Report whichever side fails first, because the other may wait for it forever.
      await Promise.race([running, begin(world.zk)]);
      await Promise.all([run({ ...context, peer: running }), running]);
    },
    TEST_TIMEOUT_MS,
  );
});

describe("the critical section", () => {
  const startWorld = sharedServer("menagerie");

  it("detects two concurrent holders", async () => {
    await using world = await startWorld();
    const both = Promise.all([section(world.zk), section(world.zk)]);
    await expect(both).rejects.toMatchObject({ code: "NODEEXISTS" });
  });
});
