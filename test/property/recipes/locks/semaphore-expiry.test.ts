// A waiting `Semaphore.acquire` must settle wherever its session ends.
import { describe, expect, it } from "vitest";
import { runScript } from "../../../support/recipes/actor.ts";
import { TappedServer } from "../../../support/recipes/contract/tapped-server.ts";
import { type Process, scenario, within } from "../../../support/recipes/scenario.ts";
import { sampleInCi } from "../../../support/suites/tiers.ts";

const P = "/recipe";
/** When the session ends, in milliseconds after a request was sent. The server gets it at 1, and its reply arrives at 2. */
const DELAYS_MS = [0, 0.5, 1.5, 2, 2.5];
/** When the holder releases, in milliseconds after the waiter has begun. The first ones meet each of its requests. */
const RELEASES_MS = [...Array.from({ length: 12 }, (_, n) => 2 * n + 1), 60, 1000];

interface Trial {
  readonly layout: "curator" | "kazoo";
  readonly request: number;
  readonly delayMs: number;
  readonly releaseMs: number;
}

/** Resolves with whether the waiter has sent the chosen request. */
async function expireAt({ layout, request, delayMs, releaseMs }: Trial): Promise<boolean> {
  const server = new TappedServer();
  const [a, b] = [server.connect("a"), server.connect("b")];
  const semaphore = ({ recipes, zk }: Process) => new recipes.Semaphore(zk, P, { maxLeases: 1, layout });
  const label = JSON.stringify({ request, delayMs, releaseMs });
  let hasExpired = false;
  const script = async (): Promise<void> => {
    const held = await semaphore(b).acquire();
    const session = a.zk.session!.id;
    const expire = (): void => server.step({ kind: "endSession", session });
    a.route.requests = 0;
    a.route.onRequest = () => {
      if (a.route.requests !== request) return undefined;
      hasExpired = true;
      if (delayMs === 0) expire();
      else server.clock.after(delayMs, expire);
      return undefined;
    };
    let isReleasing = false;
    const acquired = semaphore(a)
      .acquire()
      .then((hold) => {
        a.route.onRequest = undefined;
        expect(isReleasing, label).toBe(true);
        return hold;
      });
    await b.sleep(releaseMs);
    isReleasing = true;
    await held.release();
    expect(await within(b, 1000, acquired), label).toBe("ok");
    await b.sleep(1000);
    // The session may have ended just after the call had succeeded.
    const hold = await acquired;
    expect(await a.zk.ephemerals(), label).toEqual(hold.isHeld ? [hold.path] : []);
    expect(await semaphore(b).held(), label).toBe(Number(hold.isHeld));
  };
  await runScript(server.clock, 60_000, script());
  return hasExpired;
}

describe.each(["curator", "kazoo"] as const)("a waiter in %s's layout", (layout) => {
  it.each(DELAYS_MS)("gets its permit if its session ends %d ms after any request", async (delayMs) => {
    for (const releaseMs of sampleInCi(3, RELEASES_MS)) {
      let request = 1;
      while (await expireAt({ layout, request, delayMs, releaseMs })) request++;
      expect(request).toBeGreaterThan(5);
    }
  });
});

scenario("the lease that a waiting Curator has created is not counted as held", async (a, b) => {
  const semaphore = new a.recipes.Semaphore(a.zk, P, { maxLeases: 1 });
  await semaphore.acquire();
  await b.zk.create(`${P}/leases/_c_${crypto.randomUUID()}-lease-`, { mode: "ephemeral-sequential" });
  expect(await semaphore.held()).toBe(1);
});
