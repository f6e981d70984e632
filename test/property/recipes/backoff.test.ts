// The waits that keep the cost of conflicts linear must not make other calls fail.
import { expect } from "vitest";
import { type Process, resultOf, scenario, UPDATE, within } from "../../support/recipes/scenario.ts";

const P = "/recipe";

/** The next two updates of `a` lose to one rival. The server applies 600 unrelated writes during the first. */
async function loseTwice(a: Process, b: Process): Promise<void> {
  await b.zk.create(P, { data: "0" });
  await b.zk.create("/other");
  let losses = 0;
  a.route.onRequest = (frame) => {
    if (!UPDATE.includes(frame.readInt32BE(4)) || ++losses > 2) return undefined;
    a.route.stalledUntilMs = a.nowMs + 20;
    void b.zk.set(P, String(losses));
    if (losses === 1) for (let i = 0; i < 600; i++) void b.zk.set("/other", "");
    return undefined;
  };
}

scenario("two conflicts on a busy server do not outlast a signal of two seconds", async (a, b) => {
  await loseTwice(a, b);
  const stop = new AbortController();
  void a.sleep(2000).then(() => stop.abort());
  expect(await resultOf(new a.recipes.Counter(a.zk, P).add(1, { signal: stop.signal }))).toBe("ok");
  expect((await a.zk.getText(P)).value).toBe("3");
});

/** Starts an `add` that loses to 1,000 writes and then to one. The counter is idle afterwards. */
async function addAfterConflicts(a: Process, b: Process) {
  const counter = new a.recipes.Counter(a.zk, P);
  await counter.get();
  await b.zk.exists("/");
  const writes = [1000, 1];
  a.route.onRequest = (frame) => {
    if (!UPDATE.includes(frame.readInt32BE(4)) || writes.length === 0) return undefined;
    a.route.stalledUntilMs = a.nowMs + 100;
    for (let left = writes.shift()!; left > 0; left--) void b.zk.set(P, "0");
    return undefined;
  };
  const added = resultOf(counter.add(1));
  await a.sleep(1000);
  expect(writes).not.toContain(1000);
  return { counter, added };
}

scenario("another call's backoff does not make an add to an idle counter time out", async (a, b) => {
  const { counter } = await addAfterConflicts(a, b);
  expect(await resultOf(counter.add(1, { deadlineMs: 2000 }))).toBe("ok");
});

scenario("closing the client ends the backoff of an add", async (a, b) => {
  const { added } = await addAfterConflicts(a, b);
  await a.zk.close();
  expect([await within(a, 1000, added), a.timers.size]).toEqual(["ok", 0]);
});

scenario("a counter that others update in a loop lets no call wait for long", async (a, b) => {
  let longestMs = 0;
  const loop = async ({ recipes, zk }: Process): Promise<void> => {
    const counter = new recipes.Counter(zk, P);
    while (a.nowMs < 10_000) {
      const startMs = a.nowMs;
      await counter.add(1);
      longestMs = Math.max(longestMs, a.nowMs - startMs);
    }
  };
  await Promise.all([a, b].map(loop));
  expect(longestMs).toBeLessThan(500);
});
