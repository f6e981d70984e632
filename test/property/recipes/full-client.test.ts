// A program's other calls can fill the client up to `pendingCallsMax`, above all in an outage.
import { expect } from "vitest";
import {
  DELETE,
  faultAt,
  offline,
  type Process,
  resultOf,
  scenario,
} from "../../support/recipes/scenario.ts";

const P = "/recipe";
const LIMITED = { pendingCallsMax: 50 };

/** The program's other calls reach the client's limit. */
function burst(a: Process): void {
  for (let i = 0; i < 60; i++) a.zk.exists("/").catch(() => {});
}

scenario(
  "a release at the limit of pending calls frees the lock",
  async (a, b) => {
    const hold = await new a.recipes.Lock(a.zk, P).acquire();
    await offline(a, 500);
    burst(a);
    await resultOf(hold.release());
    await a.sleep(5000);
    await resultOf(hold.release());
    expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeDefined();
  },
  LIMITED,
);

scenario(
  "an acquire that times out at the limit of pending calls leaves no contender",
  async (a, b) => {
    const lock = new b.recipes.Lock(b.zk, P);
    const hold = await lock.acquire();
    const waiting = resultOf(new a.recipes.Lock(a.zk, P).acquire({ deadlineMs: 500 }));
    await a.sleep(100);
    await offline(a, 1000);
    burst(a);
    await waiting;
    await a.sleep(5000);
    await hold.release();
    expect(await lock.contenders()).toEqual([]);
  },
  LIMITED,
);

scenario(
  "a take that loses its reply at the limit of pending calls loses no item",
  async (a) => {
    const queue = new a.recipes.Queue(a.zk, P);
    await queue.put("item");
    a.zk.on("state", (state) => {
      if (state === "suspended") burst(a);
    });
    faultAt(a, DELETE, "loseReply", 500);
    const first = await queue.take().catch(() => undefined);
    await a.sleep(5000);
    expect(first ?? (await queue.poll())).toBeDefined();
  },
  LIMITED,
);

scenario(
  "a hold that begins with a burst of calls notices its deletion",
  async (a, b) => {
    const hold = await new a.recipes.Lock(a.zk, P).acquire();
    a.route.stalledUntilMs = a.nowMs + 100;
    burst(a);
    await a.sleep(2000);
    await b.zk.delete(hold.path);
    await new b.recipes.Lock(b.zk, P).acquire();
    await a.sleep(2000);
    expect(hold.isHeld).toBe(false);
  },
  LIMITED,
);
