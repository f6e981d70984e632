import { describe, expect, test, vi } from "vitest";
import { DeadlineError } from "../../../../src/client/errors.ts";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { DoubleBarrier } from "../../../../src/recipes/barriers/double-barrier.ts";
import { Contention } from "../../../../src/recipes/holds/contention.ts";
import { exclusiveRules } from "../../../../src/recipes/holds/election-rules.ts";
import { LostError } from "../../../../src/recipes/holds/lost-error.ts";
import { Lock } from "../../../../src/recipes/locks/lock.ts";
import { MultiLock } from "../../../../src/recipes/locks/multi-lock.ts";
import { ReadWriteLock } from "../../../../src/recipes/locks/read-write-lock.ts";
import { Semaphore } from "../../../../src/recipes/locks/semaphore.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { atOnce, countListeners, delayNext, observedServer } from "../../../support/recipes/instant-steps.ts";

describe("a lock", () => {
  test.each([0, "", false])("is reentrant for the owner %j, also after an outage", async (owner) => {
    const { zk, link, paths } = await observedServer();
    const lock = new Lock(zk, "/l");
    const holds = [await lock.acquire({ owner })];
    link.cut();
    await link.heal();
    for (const _ of [1, 2]) holds.push(await atOnce(lock.acquire({ owner })));
    expect(holds[2]).toBe(holds[1]);
    for (const hold of holds) {
      expect(await paths("/l")).toHaveLength(1);
      await hold.release();
    }
    expect(await paths("/l")).toEqual([]);
  });

  test("gives an owner one successor of a deleted hold, which outlasts the old hold's release", async () => {
    const { zk, other } = await observedServer();
    const lock = new Lock(zk, "/l");
    const acquire = () => atOnce(lock.acquire({ owner: 1 }));
    const lost = await acquire();
    await other.delete(lost.path);
    await advance(10);
    const [first, second] = await Promise.all([acquire(), acquire()]);
    await lost.release();
    expect(new Set([first, second, await acquire()]).size).toBe(1);
  });

  test("does not renew a hold that is being released", async () => {
    const { zk, link } = await observedServer();
    const lock = new Lock(zk, "/l");
    const lost = await lock.acquire({ owner: 1 });
    link.cut();
    await link.heal();
    const proceed = delayNext(zk, "delete");
    const next = lock.acquire({ owner: 1 });
    void lost.release();
    await advance();
    await proceed();
    expect((await atOnce(next)).path).not.toBe(lost.path);
  });

  test("ignores other children, and contenders that leave while they are listed", async () => {
    const { zk, other } = await observedServer();
    await other.createAll("/l/notes");
    const lock = new Lock(zk, "/l");
    const hold = await atOnce(lock.acquire());
    beforeCall(zk, "get", "", () => hold.release());
    expect(await lock.contenders()).toEqual([]);
  });

  test("joins again if the znode of a try is deleted at once", async () => {
    const { zk, other, paths } = await observedServer();
    await other.create("/l");
    const proceed = delayNext(zk, "children");
    const hold = new Lock(zk, "/l").tryAcquire();
    await advance();
    await other.delete((await paths("/l"))[0]!);
    await proceed();
    expect(await paths("/l")).toEqual([(await hold)!.path]);
  });

  test("keeps the deadline of a try that cannot leave, whose znode does not fail the next try", async () => {
    const { zk, other } = await observedServer();
    const rival = await new Lock(other, "/l").acquire();
    const proceed = delayNext(zk, "delete");
    const lock = new Lock(zk, "/l");
    const first = valueOrError(lock.tryAcquire({ deadlineMs: 100 }));
    await advance(100);
    expect(await atOnce(first)).toBeInstanceOf(DeadlineError);
    await rival.release();
    const second = lock.tryAcquire();
    await advance();
    await proceed();
    expect(await second).toBeDefined();
  });
});

test("a multi-lock starts over after an early loss, and ends with any later one", async () => {
  const { zk, other, paths } = await observedServer();
  const rival = await new Lock(other, "/b").acquire();
  const acquired = new MultiLock(zk, ["/b", "/a"]).acquire();
  await advance();
  await other.deleteAll("/a");
  await advance(10);
  await rival.release();
  const hold = await acquired;
  expect([hold.isHeld, await paths("/a")]).toEqual([true, [hold.holds[0]!.path]]);
  await other.deleteAll("/b");
  await advance(10);
  expect([hold.isHeld, hold.signal.reason.reason]).toEqual([false, "deleted"]);
});

describe("a downgrade", () => {
  test("with the hold of another lock waits like any reader", async () => {
    const { zk } = await observedServer();
    const lock = new ReadWriteLock(zk, "/l");
    await lock.acquireWrite();
    expect(await hasSettled(lock.downgrade(await new ReadWriteLock(zk, "/l2").acquireWrite()))).toBe(false);
  });

  test("that loses its writer leaves no reader", async () => {
    const { zk, other, paths } = await observedServer();
    const lock = new ReadWriteLock(zk, "/l");
    const write = await lock.acquireWrite();
    beforeCall(zk, "create", "", () => other.delete(write.path));
    await expect(lock.downgrade(write)).rejects.toThrow(LostError);
    await advance();
    expect(await paths("/l")).toEqual([]);
  });
});

describe("a semaphore", () => {
  async function full() {
    const world = await observedServer();
    const semaphore = new Semaphore(world.zk, "/s", { maxLeases: 1 });
    await world.other.createAll("/s/leases/rival");
    return { ...world, semaphore, free: () => world.other.delete("/s/leases/rival") };
  }

  test.each(["acquire", "tryAcquire"] as const)(
    "does not overwrite a limit that is stored during %s",
    async (call) => {
      const { zk, other } = await observedServer();
      beforeCall(zk, SET_IF_UNCHANGED, "", () => other.set("/s", "3"));
      await expect(new Semaphore(zk, "/s", { maxLeases: 2, layout: "kazoo" })[call]()).rejects.toThrow(
        "has 3 leases, not 2",
      );
    },
  );

  test("is full above its limit too", async () => {
    const { other, semaphore } = await full();
    await other.create("/s/leases/extra");
    expect([await semaphore.tryAcquire(), await semaphore.held()]).toEqual([undefined, 1]);
  });

  test("keeps the order of its waiters through an outage", async () => {
    const { other, semaphore, link, free } = await full();
    const first = semaphore.acquire();
    await advance();
    const second = new Semaphore(other, "/s", { maxLeases: 1 }).acquire();
    link.cut();
    await link.heal();
    await free();
    expect([await hasSettled(first), await hasSettled(second)]).toEqual([true, false]);
  });

  test("gives back a lease that it took after losing its guard", async () => {
    const { zk, other, semaphore, free, paths } = await full();
    const acquired = semaphore.acquire();
    await advance(10);
    beforeCall(zk, "create", "", async () => {
      await other.deleteAll("/s/locks");
      await other.create("/s/leases/next");
    });
    await free();
    expect([await hasSettled(acquired), await paths("/s/leases")]).toEqual([false, ["/s/leases/next"]]);
  });

  test("gives back the lease of a call that times out in its last step", async () => {
    const { zk, semaphore, free } = await full();
    await free();
    const releaseGuard = delayNext(zk, "delete");
    const acquired = valueOrError(semaphore.acquire({ deadlineMs: 100 }));
    await advance();
    const releaseLease = delayNext(zk, "delete");
    await advance(100);
    const held = semaphore.held();
    await releaseGuard();
    await releaseLease();
    expect([await acquired, await held]).toEqual([expect.any(DeadlineError), 0]);
  });
});

test("the parents of kazoo's layout are no containers", async () => {
  const { zk } = await observedServer();
  const ensurePath = vi.spyOn(zk, "ensurePath");
  await new Lock(zk, "/l", { layout: "kazoo" }).acquire();
  await new DoubleBarrier(zk, "/b", { layout: "kazoo", members: 1 }).enter();
  await new Lock(zk, "/c").acquire();
  expect(ensurePath.mock.calls.map(([path]) => path).filter((path) => path !== "/")).toEqual(["/l", "/b"]);
});

test("a lock leaves no listener", async () => {
  const { zk } = await observedServer();
  const listeners = countListeners(zk);
  await new Lock(zk, "/l").run(() => {});
  expect(listeners()).toBe(0);
});

test("a znode of another session never gets its turn", async () => {
  const { zk, other } = await observedServer();
  const [own, earlier] = [zk, other].map(
    (client) => new Contention(client, "/l", exclusiveRules("curator"), ""),
  );
  const deadline = new Deadline("the test");
  expect(await own!.waitTurn(await earlier!.join(deadline), deadline)).toBe(false);
});
