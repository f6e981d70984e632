// Locks, leases and elections when another client acts between two of their steps, and when they are used again.
import { expect } from "vitest";
import { op } from "../../../../src/client/index.ts";
import { SET_IF_UNCHANGED } from "../../../../src/protocol/children-scan.ts";
import { beforeCall } from "../../../support/clients/before-call.ts";
import { abortOf } from "../../../support/recipes/actor.ts";
import {
  CREATE,
  faultAt,
  offline,
  type Process,
  resultOf,
  scenario,
  UPDATE,
  within,
} from "../../../support/recipes/scenario.ts";

const P = "/recipe";
const deleteChildren = async ({ zk }: Process, path: string) =>
  zk.multi((await zk.children(path)).children.map((name) => op.delete(`${path}/${name}`)));

scenario(
  "a waiter whose predecessor leaves just before it is watched still waits for the holder",
  async (a, b) => {
    const [rival, leave] = [new b.recipes.Lock(b.zk, P), new AbortController()];
    const hold = await rival.acquire();
    void resultOf(rival.acquire({ signal: leave.signal }));
    await b.sleep(100);
    beforeCall(a.zk, "get", "0000000001", () => {
      leave.abort();
      return b.sleep(100);
    });
    const acquired = new a.recipes.Lock(a.zk, P).acquire();
    expect(await within(a, 1000, acquired)).toBe("pending");
    await hold.release();
    await acquired;
  },
);

scenario("a waiter whose znode was deleted queues again behind the next holder", async (a, b) => {
  const rival = new b.recipes.Lock(b.zk, P);
  const first = await rival.acquire();
  const acquired = new a.recipes.Lock(a.zk, P).acquire();
  await a.sleep(100);
  await b.zk.delete((await a.zk.ephemerals())[0]!);
  const second = rival.acquire();
  await first.release();
  expect(await within(a, 1000, acquired)).toBe("pending");
  await (await second).release();
  expect((await acquired).isHeld).toBe(true);
});

scenario("the contenders of a lock omit one that leaves while they are read", async (a, b) => {
  const hold = await new b.recipes.Lock(b.zk, P, { data: "first" }).acquire();
  await within(b, 100, new b.recipes.Lock(b.zk, P, { data: "second" }).acquire());
  beforeCall(a.zk, "get", hold.path, () => hold.release());
  expect(await new a.recipes.Lock(a.zk, P).contenders()).toEqual(["second"]);
});

scenario("the late release of a deleted hold does not end the reentrancy of its successor", async (a, b) => {
  const lock = new a.recipes.Lock(a.zk, P);
  const lost = await lock.acquire({ owner: 1 });
  await b.zk.delete(lost.path);
  await abortOf(lost.signal);
  const [first, second] = await Promise.all([lock.acquire({ owner: 1 }), lock.acquire({ owner: 1 })]);
  await lost.release();
  expect(second).toBe(first);
  expect(await lock.acquire({ owner: 1, deadlineMs: 100 })).toBe(first);
});

scenario("the timeout of an owner's first call does not fail its other calls", async (a, b) => {
  const hold = await new b.recipes.Lock(b.zk, P).acquire();
  const lock = new a.recipes.Lock(a.zk, P);
  const results = Promise.all(
    [100, 5000, 5000].map((deadlineMs) => resultOf(lock.acquire({ owner: 1, deadlineMs }))),
  );
  await b.sleep(500);
  await hold.release();
  expect(await results).toEqual(["DeadlineError not-applied", "ok", "ok"]);
});

scenario("a holder notices a deletion after several changes of its znode", async (a, b) => {
  const hold = await new a.recipes.Lock(a.zk, P).acquire();
  for (const change of [op.set(hold.path, "1"), op.set(hold.path, "2"), op.delete(hold.path)]) {
    await b.sleep(100);
    expect(hold.isHeld).toBe(true);
    await b.zk.multi([change]);
  }
  await abortOf(hold.signal);
});

for (const lost of ["/a", "/b"])
  scenario(
    `a multi-lock starts over if it loses ${lost} while it waits, and later reports that loss alone`,
    async (a, b) => {
      const last = await new b.recipes.Lock(b.zk, "/c").acquire();
      const acquired = new a.recipes.MultiLock(a.zk, ["/c", "/a", "/b", "/a"]).acquire();
      await b.sleep(100);
      await deleteChildren(b, lost);
      await b.sleep(100);
      await last.release();
      const hold = await acquired;
      expect(await a.zk.ephemerals()).toHaveLength(3);
      await deleteChildren(b, lost);
      await abortOf(hold.signal);
      expect(hold.isHeld).toBe(false);
    },
  );

scenario("a multi-lock that times out at its third lock frees both others", async (a, b) => {
  await new b.recipes.Lock(b.zk, "/c").acquire();
  await resultOf(new a.recipes.MultiLock(a.zk, ["/a", "/b", "/c"]).acquire({ deadlineMs: 200 }));
  await a.sleep(100);
  expect(await a.zk.ephemerals()).toEqual([]);
});

scenario("a semaphore gives up a lease that it has taken after the loss of its guard", async (a, b) => {
  const rival = new b.recipes.Semaphore(b.zk, P, { maxLeases: 1 });
  beforeCall(a.zk, "create", "-lease-", async () => {
    await deleteChildren(b, `${P}/locks`);
    await rival.acquire();
    await b.sleep(100);
  });
  expect(await within(a, 1000, new a.recipes.Semaphore(a.zk, P, { maxLeases: 1 }).acquire())).toBe("pending");
  expect(await rival.held()).toBe(1);
});

for (const [maxLeases, result] of [
  [2, "ok"],
  [3, "MisuseError not-applied"],
] as const)
  scenario(
    `a kazoo semaphore of ${maxLeases} that loses the race to store its size to one of 2: ${result}`,
    async (a, b) => {
      beforeCall(a.zk, SET_IF_UNCHANGED, P, () => b.zk.set(P, "2"));
      expect(await resultOf(new a.recipes.Semaphore(a.zk, P, { maxLeases, layout: "kazoo" }).acquire())).toBe(
        result,
      );
    },
  );

for (const write of ["create", "set"] as const)
  scenario(
    `a lease that loses its lock before its ${write} does not overwrite the next holder`,
    async (a, b) => {
      const leaseOf = ({ recipes, zk, id }: Process) =>
        new recipes.Lease(zk, P, { holder: id, durationMs: 5000 });
      if (write === "set") await leaseOf(a).obtain();
      await a.sleep(6000);
      beforeCall(a.zk, write === "set" ? SET_IF_UNCHANGED : write, "lease_holder", async () => {
        await b.zk.delete((await a.zk.ephemerals())[0]!);
        await leaseOf(b).obtain();
      });
      expect(await leaseOf(a).obtain()).toBeUndefined();
    },
  );

scenario("a lease does not take its own renewal with a lost reply for another process", async (a) => {
  const lease = new a.recipes.Lease(a.zk, P, { holder: "a", durationMs: 60_000 });
  await lease.obtain();
  faultAt(a, UPDATE, "loseReply", 100);
  await lease.obtain();
  expect([a.route.onRequest, a.reports]).toEqual([undefined, []]);
});

scenario("a holder renews its lease in a large pool behind unused, damaged and taken ones", async (a) => {
  const options = { holder: "a", durationMs: 60_000 };
  await a.zk.createAll(`${P}/3/lease_holder`, { data: "damaged" });
  await new a.recipes.Lease(a.zk, `${P}/5`, { ...options, holder: "b" }).obtain();
  await new a.recipes.Lease(a.zk, `${P}/19`, options).obtain();
  expect((await new a.recipes.MultiLease(a.zk, P, { ...options, count: 20 }).obtain())?.path).toBe(`${P}/19`);
});

scenario(
  "a released latch competes while any call of lead waits, and then leads again after an outage",
  async (a, b) => {
    const latch = new a.recipes.LeaderLatch(a.zk, P).start();
    await (await latch.lead()).release();
    const rival = new b.recipes.LeaderLatch(b.zk, P).start();
    await rival.lead();
    const patient = latch.lead();
    await resultOf(latch.lead({ deadlineMs: 100 }));
    await rival.close();
    await patient;
    await offline(a, 500);
    await a.sleep(3000);
    expect(latch.isLeader).toBe(true);
  },
);

scenario("grace continues for the remaining hold, and begins anew after the last has ended", async (a) => {
  const acquire = (path: string) => new a.recipes.Lock(a.zk, path, { onSuspended: "grace" }).acquire();
  for (const _ of ["first", "second"]) {
    const [released, kept] = [await acquire("/a"), await acquire("/b")];
    await released.release();
    await a.sleep(40_000);
    await offline(a, 100);
    await a.zk.when("connected");
    expect(kept.isHeld).toBe(true);
    await kept.release();
    await a.sleep(40_000);
  }
});

scenario("a worker id that a rival takes during a lost request is not claimed", async (a, b) => {
  await b.zk.create(P);
  faultAt(a, CREATE, "loseRequest", 1000);
  const claimed = new a.recipes.WorkerIds(a.zk, P).claim();
  await a.zk.when("suspended");
  expect([(await new b.recipes.WorkerIds(b.zk, P).claim()).id, (await claimed).id]).toEqual([0, 1]);
});
