// The cleanup after a rejected call harms nobody's data, and the recipe remains usable.

import { expect } from "vitest";
import { Perms } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { treeOf } from "../../support/recipes/actor.ts";
import {
  CREATE,
  DELETE,
  faultAt,
  offline,
  type Process,
  resultOf,
  SET,
  scenario,
} from "../../support/recipes/scenario.ts";

const P = "/recipe";
const queueOf = (a: Process) => new a.recipes.Queue(a.zk, P, { codec: a.recipes.textCodec });

scenario("a setData that was never sent keeps what an adopted znode holds", async (a) => {
  await a.zk.create(P, { data: "precious" });
  const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", onClose: "leave" }).start();
  await offline(a, 1000);
  await expect(node.setData("new", { deadlineMs: 100 })).rejects.toMatchObject({ outcome: "not-applied" });
  await a.sleep(4000);
  expect(await treeOf(a.zk, P)).toEqual({ [P]: "precious" });
});

scenario("a setData that was never sent keeps another client's later write", async (a, b) => {
  const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", data: "v1" }).start();
  await offline(a, 1000);
  await expect(node.setData("v2", { deadlineMs: 100 })).rejects.toMatchObject({ outcome: "not-applied" });
  await b.zk.set(P, "v3");
  await a.sleep(4000);
  expect(await treeOf(a.zk, P)).toEqual({ [P]: "v3" });
});

scenario("a rejected TTL start leaves a subtree that another process has made since", async (a, b) => {
  faultAt(a, CREATE, "loseRequest", 3000);
  await expect(
    new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 60_000 }).start({ deadlineMs: 500 }),
  ).rejects.toThrow();
  await new b.recipes.PersistentTtlNode(b.zk, P, { ttlMs: 60_000, data: "b" }).start();
  await b.zk.create(`${P}/state`, { data: "precious" });
  await a.sleep(6000);
  expect((await treeOf(b.zk, P))[`${P}/state`]).toBe("precious");
});

scenario("a TTL start that has overwritten data does not say not-applied", async (a, b) => {
  await new b.recipes.PersistentTtlNode(b.zk, P, { ttlMs: 60_000, data: "b" }).start();
  faultAt(a, [OpCode.getData], "stall", 600);
  const start = new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 60_000, data: "a" }).start({
    deadlineMs: 500,
  });
  const outcome = await start.then(
    () => "ok",
    (error) => error.outcome,
  );
  await a.sleep(3000);
  expect([outcome, (await treeOf(b.zk, P))[P]]).not.toEqual(["not-applied", "a"]);
});

scenario("a member's start that has replaced a znode does not say not-applied", async (a, b) => {
  await b.zk.createAll(`${P}/id`, { mode: "ephemeral" });
  faultAt(a, [OpCode.addWatch], "stall", 600);
  const start = new a.recipes.GroupMember(a.zk, P, "id", { onForeign: "replace" }).start({ deadlineMs: 500 });
  const outcome = await start.then(
    () => "ok",
    (error) => error.outcome,
  );
  await a.sleep(3000);
  expect([outcome, await b.zk.exists(`${P}/id`)]).not.toEqual(["not-applied", null]);
});

scenario("the last item of a container queue is kept", async (a, b) => {
  await b.zk.create(P, { mode: "container" });
  await queueOf(b).put("job");
  await a.sleep(55_000);
  faultAt(a, DELETE, "loseReply", 10_000);
  const queue = queueOf(a);
  await expect(queue.take({ deadlineMs: 100 })).rejects.toThrow();
  await a.sleep(15_000);
  expect([await queue.poll(), a.reports]).toEqual(["job", [expect.any(Error)]]);
});

scenario("an item is not put back into a queue that was made since", async (a, b) => {
  for (const item of ["0", "1", "old"]) await queueOf(b).put(item);
  for (const _ of [0, 1]) await queueOf(b).take();
  faultAt(a, DELETE, "loseRequest", 2000);
  await expect(queueOf(a).take({ deadlineMs: 100 })).rejects.toThrow();
  await b.zk.deleteAll(P);
  await queueOf(b).put("new");
  await a.sleep(5000);
  await queueOf(b).put("next");
});

scenario("an item is not lost when a new queue has reused its name", async (a, b) => {
  await b.zk.create(P, { mode: "container" });
  await queueOf(b).put("job");
  await a.sleep(55_000);
  faultAt(a, DELETE, "loseReply", 10_000);
  const queue = queueOf(a);
  await expect(queue.take({ deadlineMs: 100 })).rejects.toThrow();
  await a.sleep(8000);
  await queueOf(b).put("next");
  await a.sleep(8000);
  expect([await queue.poll(), await queue.poll()].sort()).toEqual(["job", "next"]);
});

scenario("a kept item wakes a waiting take", async (a) => {
  const queue = queueOf(a);
  await queue.put("job");
  await a.zk.setAcl(P, [{ perms: Perms.read | Perms.delete, id: { scheme: "world", id: "anyone" } }]);
  faultAt(a, DELETE, "loseReply", 2000);
  await expect(queue.take({ deadlineMs: 100 })).rejects.toThrow();
  expect(await queue.take({ deadlineMs: 60_000 })).toBe("job");
});

scenario("an item that is put back in a long queue is the next for other consumers", async (a, b) => {
  const other = queueOf(b);
  for (let i = 0; i < 60; i++) await other.put(`${i}`);
  faultAt(a, DELETE, "loseReply", 2000);
  await expect(queueOf(a).take({ deadlineMs: 100 })).rejects.toThrow();
  await other.take();
  await a.sleep(5000);
  const order = [];
  for (let i = 0; i < 59; i++) order.push(await other.poll());
  expect(order.indexOf("0")).toBe(0);
});

scenario("a standby takes over if its start times out in an outage", async (a, b) => {
  const owner = await new b.recipes.PersistentNode(b.zk, P).start();
  const start = new a.recipes.PersistentNode(a.zk, P).start({ deadlineMs: 1000 }).catch(() => {});
  await a.sleep(500);
  await offline(a, 2000);
  await start;
  await owner.close();
  await a.sleep(10_000);
  expect(await b.zk.exists(P)).not.toBeNull();
});

scenario("a standby's rejected start can be repeated", async (a, b) => {
  await new b.recipes.PersistentNode(b.zk, P).start();
  const node = new a.recipes.PersistentNode(a.zk, P);
  await node.start({ deadlineMs: 100 }).catch(() => {});
  await a.sleep(100);
  await expect(node.start({ deadlineMs: 100 })).rejects.toThrow("deadline");
});

scenario("a close that failed can be repeated", async (a) => {
  const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent" }).start();
  await a.zk.create(`${P}/child`);
  await expect(node.close()).rejects.toThrow();
  await a.zk.delete(`${P}/child`);
  await node.close();
});

scenario("a member whose leave timed out can enter again", async (a, b) => {
  const [one, two] = [a, b].map(({ recipes, zk }) => new recipes.DoubleBarrier(zk, P, { members: 2 }));
  await Promise.all([one!.enter(), two!.enter()]);
  await one!.leave({ deadlineMs: 100 }).catch(() => {});
  await two!.leave();
  await Promise.all([one!.enter(), two!.enter()]);
});

for (const isCut of [false, true])
  scenario(`a double barrier serves several rounds, cut ${isCut}`, async (a, b) => {
    const rounds = async (actor: Process) => {
      const barrier = new actor.recipes.DoubleBarrier(actor.zk, P, { members: 2 });
      for (let i = 0; i < 10; i++) {
        await barrier.enter();
        await actor.sleep(actor === a ? 20 : 100);
        if (isCut && actor === b) await offline(a, 500);
        await barrier.leave();
      }
    };
    await Promise.all([rounds(a), rounds(b)]);
  });

scenario(
  "with client retries, setData leaves a successor's znode alone",
  async (a, b) => {
    const node = await new a.recipes.PersistentNode(a.zk, P, { data: "a" }).start();
    faultAt(a, SET, "loseRequest", 2000);
    const set = node.setData("a2", { deadlineMs: 8000 }).catch(() => {});
    await a.sleep(100);
    await new b.recipes.PersistentNode(b.zk, P, { data: "b", onForeign: "replace" }).start();
    await set;
    expect(await treeOf(b.zk, P)).toEqual({ [P]: "b" });
  },
  { retry: true },
);

scenario(
  "with client retries, open leaves a later barrier alone",
  async (a, b) => {
    await b.zk.create(P);
    faultAt(a, DELETE, "loseReply", 2000);
    const open = new a.recipes.Barrier(a.zk, P).open();
    await a.sleep(100);
    await b.zk.create(P);
    await open;
    expect(await b.zk.exists(P)).not.toBeNull();
  },
  { retry: true },
);

scenario(
  "a node survives a burst of calls at a reconnect",
  async (a, b) => {
    await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent", data: "precious" }).start();
    a.zk.on("state", (state) => {
      if (state === "suspended") for (let i = 0; i < 60; i++) a.zk.exists("/").catch(() => {});
    });
    await offline(a, 500);
    await a.sleep(5000);
    expect([await treeOf(b.zk, P), a.reports]).toEqual([{ [P]: "precious" }, []]);
  },
  { pendingCallsMax: 50 },
);

scenario("one path through two views is reported and stays", async (a) => {
  await a.zk.create("/app");
  const start = (data: string) => new a.recipes.PersistentNode(a.zk.namespace("/app"), P, { data }).start();
  const first = await start("old");
  await start("new");
  await first.close();
  expect([await a.zk.exists(`/app${P}`), a.reports.length]).toEqual([expect.anything(), 1]);
});

scenario("a repeated consume reports that the first one was applied", async (a) => {
  const queue = new a.recipes.LockingQueue(a.zk, P);
  await queue.put("job");
  const item = await queue.take();
  faultAt(a, [OpCode.multi], "loseReply", 2000);
  await expect(item.consume({ deadlineMs: 100 })).rejects.toMatchObject({ outcome: "unknown" });
  expect(await item.consume()).toBe(true);
});

scenario("a decide that gave up does not revive a committed transaction as aborted", async (a, b) => {
  const other = new b.recipes.TwoPhaseCommit(b.zk, P);
  await other.begin(["s"]);
  await offline(a, 5000);
  void new a.recipes.TwoPhaseCommit(a.zk, P).decide({ deadlineMs: 100 }).catch(() => {});
  await other.vote("s", "commit");
  await other.decide();
  await other.forget();
  await a.sleep(10_000);
  expect(await treeOf(b.zk, P)).toEqual({});
});

scenario(
  "everything settles when the session ends the client",
  async (a) => {
    const { recipes: r, zk } = a;
    const latch = new r.LeaderLatch(zk, "/l").start();
    const member = await new r.GroupMember(zk, "/g", "a").start();
    const parts = new r.SetPartitioner(zk, "/p", { items: ["x"], settleMs: 10 }).start();
    const hold = await new r.Lock(zk, "/k").acquire();
    await parts.acquired();
    await offline(a, 60_000);
    await Promise.allSettled([
      latch.lead(),
      member.setPayload("x"),
      parts.acquired(),
      queueOf(a).take(),
      new r.Semaphore(zk, "/s", { maxLeases: 1 }).acquire(),
      new r.DoubleBarrier(zk, "/d", { members: 2 }).enter(),
    ]);
    await Promise.all([latch.close(), member.close(), parts.close(), hold.release()]);
    expect(a.timers.size).toBe(0);
  },
  { afterExpiry: "end" },
);

scenario("a rejected start leaves the persistent znode of another process", async (a, b) => {
  const node = ({ recipes, zk }: Process) =>
    new recipes.PersistentNode(zk, P, { mode: "persistent", onClose: "leave", data: "same" });
  await a.sleep(100);
  let requests = 0;
  a.route.onRequest = () => {
    if (++requests !== 2) return undefined;
    a.route.offlineUntilMs = a.nowMs + 2000;
    return "loseRequest";
  };
  const first = node(a);
  await expect(first.start({ deadlineMs: 100 })).rejects.toThrow();
  await (await node(b).start()).close();
  await a.sleep(5000);
  expect(await treeOf(b.zk, P)).toEqual({ [P]: "same" });
});

scenario("an oversized setData keeps the data", async (a) => {
  await a.zk.create(P, { data: "precious" });
  const node = await new a.recipes.PersistentNode(a.zk, P, { mode: "persistent" }).start();
  await expect(node.setData("x".repeat(2e6))).rejects.toThrow();
  await a.sleep(100);
  expect(await treeOf(a.zk, P)).toEqual({ [P]: "precious" });
});

scenario("owners reenter together through two outages and an expiry", async (a, b) => {
  const lock = new a.recipes.Lock(a.zk, P, { onSuspended: "stop" });
  const holds = [await lock.acquire({ owner: 1 })];
  for (const ms of [500, 500, 50_000]) {
    await offline(a, ms);
    holds.push(...(await Promise.all([lock.acquire({ owner: 1 }), lock.acquire({ owner: 1 })])));
  }
  for (const hold of holds) {
    expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeUndefined();
    await hold.release();
  }
  expect(await new b.recipes.Lock(b.zk, P).tryAcquire()).toBeDefined();
});

scenario("a latch whose terms are released offline leads again, and closes", async (a, b) => {
  const latch = new a.recipes.LeaderLatch(a.zk, P).start();
  for (const ms of [500, 50_000, 500]) {
    const hold = await latch.lead();
    await offline(a, ms);
    void hold.release();
  }
  await latch.lead();
  await latch.close();
  await new b.recipes.LeaderLatch(b.zk, P).start().lead({ deadlineMs: 100 });
});

scenario(
  "closing a registry waits for the cleanup of a STATIC registration that was aborted",
  async (a, b) => {
    await a.zk.ensurePath(`${P}/web`);
    const services = new a.recipes.ServiceDiscovery(a.zk, P);
    faultAt(a, CREATE, "loseReply", 500);
    const instance = { name: "web", id: "1", address: "a", serviceType: "STATIC" } as const;
    await expect(services.register(instance, { deadlineMs: 100 })).rejects.toThrow("deadline");
    await services.close();
    await a.zk.close();
    expect(await b.zk.exists(`${P}/web/1`)).toBeNull();
  },
);

scenario("disposing of a TTL node waits for a close that is in progress", async (a, b) => {
  const node = await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 60_000 }).start();
  void resultOf(node.close());
  await node[Symbol.asyncDispose]();
  await a.zk.close();
  expect(await b.zk.exists(P)).toBeNull();
});

scenario("disposing of a closed TTL node needs no client", async (a) => {
  const node = await new a.recipes.PersistentTtlNode(a.zk, P, { ttlMs: 60_000 }).start();
  await node.close();
  await a.zk.close();
  expect(await resultOf(node[Symbol.asyncDispose]())).toBe("ok");
});

scenario("a poll does not destroy an item that is not in Curator's format", async (a) => {
  await a.zk.create(P);
  const { path } = await a.zk.create(`${P}/queue-`, { mode: "persistent-sequential", data: "precious" });
  await resultOf(new a.recipes.Queue(a.zk, P, { layout: "curator" }).poll());
  await a.sleep(1000);
  expect(await a.zk.exists(path)).not.toBeNull();
});
