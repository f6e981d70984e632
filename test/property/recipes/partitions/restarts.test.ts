// Recipes that are closed, replaced and started again.
import { expect } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { treeOf } from "../../../support/recipes/actor.ts";
import {
  CREATE,
  DELETE,
  faultAt,
  offline,
  type Process,
  resultOf,
  scenario,
  UPDATE,
  within,
} from "../../../support/recipes/scenario.ts";

const P = "/recipe";

for (const kind of ["node", "ttl"])
  scenario(`a close between two sessions waits for the deletion: ${kind}`, async (a, b) => {
    const node = await (kind === "node"
      ? new a.recipes.PersistentNode(a.zk, P, { mode: "persistent" })
      : new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 600_000 })
    ).start();
    const expired = new Promise((r) => a.zk.on("state", (s) => s === "expired" && r(0)));
    await offline(a, 36_000);
    await expired;
    const t = a.nowMs;
    await node.close();
    const waited = a.nowMs - t;
    await a.zk.close();
    await b.sleep(10_000);
    expect(await treeOf(b.zk, P), `waited ${waited}`).toEqual({});
  });

for (const which of ["older", "newer"])
  scenario(`closing the ${which} of two leave nodes keeps an acknowledged write`, async (a, b) => {
    const make = (data: string) =>
      new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", onClose: "leave", data }).start();
    const older = await make("v1");
    const newer = await make("v1");
    const node = which === "older" ? older : newer;
    await node.setData("v2");
    await node.close();
    await a.sleep(1000);
    expect(await treeOf(b.zk, P)).toEqual({ [P]: "v2" });
  });

scenario("a restart keeps what setData stored", async (a, b) => {
  const make = (p: Process) =>
    new p.recipes.PersistentNode(p.zk, P, { mode: "persistent", onClose: "leave", data: "initial" }).start();
  const node = await make(a);
  await node.setData("state");
  await node.close();
  await make(b);
  expect(await treeOf(b.zk, P)).toEqual({ [P]: "state" });
});

scenario("a rejected start leaves an empty znode of another client", async (a, b) => {
  faultAt(a, CREATE, "loseRequest", 3000);
  await resultOf(new a.recipes.PersistentNode(a.zk, P, { mode: "persistent" }).start({ deadlineMs: 500 }));
  await b.zk.create(P);
  await a.sleep(6000);
  expect(await b.zk.exists(P)).not.toBeNull();
});

scenario("a member's start that is repeated at once resolves as a member", async (a) => {
  const m = new a.recipes.GroupMember(a.zk, P, "id");
  faultAt(a, [OpCode.addWatch], "stall", 600);
  try {
    await m.start({ deadlineMs: 500 });
  } catch {
    await m.start();
  }
  const seen = new Set();
  for (let i = 0; i < 40; i++) {
    seen.add([...m.members().keys()].join());
    await a.sleep(1);
  }
  expect([...seen]).toEqual(["id"]);
});

for (const fault of ["repeated leave", "expiry"])
  scenario(`a double barrier in a loop survives: ${fault}`, async (a, b) => {
    const x = new a.recipes.DoubleBarrier(a.zk, P, { members: 2 });
    const y = new b.recipes.DoubleBarrier(b.zk, P, { members: 2 });
    await Promise.all([x.enter(), y.enter()]);
    if (fault === "expiry") await offline(a, 40_000);
    else await resultOf(x.leave({ deadlineMs: 100 }));
    void resultOf(y.leave().then(() => y.enter()));
    await a.sleep(fault === "expiry" ? 45_000 : 1000);
    expect(
      await within(
        a,
        60_000,
        x.leave().then(() => x.enter()),
      ),
    ).toBe("ok");
  });

for (const [name, ops] of [
  ["release", DELETE],
  ["write", UPDATE],
] as const)
  scenario(`a lease that is obtained has not ended: outage at ${name}`, async (a) => {
    const lease = new a.recipes.Lease(a.zk, P, { holder: "a", durationMs: 5000, wallClock: () => a.nowMs });
    await lease.obtain();
    faultAt(a, [...ops], "loseReply", 10_000);
    expect(await lease.obtain()).toBeGreaterThan(a.nowMs);
  });

scenario("recipes start before the first connection", async (a) => {
  a.route.offlineUntilMs = 100_000;
  const r = a.recipes;
  const all = await Promise.all(
    [
      new r.TreeCache(a.zk, "/c").start(),
      new r.LeaderLatch(a.zk, "/l").start().lead(),
      new r.LeaderSelector(a.zk, "/s").run(async () => {}, { terms: 2 }),
      new r.SetPartitioner(a.zk, "/p", { items: ["x"], settleMs: 10 }).start().acquired(),
      new r.GroupMember(a.zk, "/g", "a").start(),
      new r.PersistentTtlNode(a.zk, "/t", { ttlMs: 5000 }).start(),
      new r.SharedValue(a.zk, "/v", "", r.textCodec).watch(() => {}),
      new r.MultiLease(a.zk, "/m", { count: 2, holder: "a", durationMs: 5000 }).obtain(),
    ].map(resultOf),
  );
  expect(all).toEqual(all.map(() => "ok"));
});

scenario("a selector can still tell that it leads while it drains", async (a) => {
  const s = new a.recipes.LeaderSelector(a.zk, P);
  let isHeld = false;
  const run = s.run(async (hold, signal) => {
    await new Promise((r) => signal.addEventListener("abort", r));
    isHeld = hold.isHeld;
  });
  await a.sleep(100);
  await s.close();
  await run;
  expect(isHeld).toBe(true);
});

scenario("replacing a node without awaiting close reports no twin", async (a) => {
  const node = await new a.recipes.PersistentNode(a.zk, P).start();
  void node.close();
  await new a.recipes.PersistentNode(a.zk, P, { onError: a.onError }).start();
  await a.sleep(100);
  expect(a.reports).toEqual([]);
});

scenario("a TTL node that was not started can be removed", async (a, b) => {
  await (await new b.recipes.PersistentTtlNode(b.zk, P, { ttlMs: 600_000 }).start()).close("byTtl");
  await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 600_000 }).close("now");
  expect(await treeOf(b.zk, P)).toEqual({});
});

scenario("a PERMANENT instance that was registered again keeps its update", async (a) => {
  const d = new a.recipes.ServiceDiscovery(a.zk, P);
  const s = { name: "s", id: "i", serviceType: "PERMANENT", address: "old", port: 1 } as const;
  await d.register(s);
  const again = await d.register(s);
  await again.update({ address: "new" });
  await again[Symbol.asyncDispose]();
  await a.sleep(1000);
  expect(JSON.parse((await treeOf(a.zk, P))[`${P}/s/i`]!).address).toBe("new");
});
