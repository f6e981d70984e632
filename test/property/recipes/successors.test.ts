// A call that was delayed or rejected must not disturb the calls that follow it.
import { expect } from "vitest";
import {
  CREATE,
  DELETE,
  faultAt,
  offline,
  resultOf,
  scenario,
  within,
} from "../../support/recipes/scenario.ts";

const P = "/recipe";
const text = (data: Uint8Array | undefined) => data && Buffer.from(data).toString();

scenario("a vote that waits through an outage does not commit the next transaction", async (a, b) => {
  const coordinator = new b.recipes.TwoPhaseCommit(b.zk, P);
  const site = new a.recipes.TwoPhaseCommit(a.zk, P);
  await coordinator.begin(["a"], "first");
  await site.proposal();
  await offline(a, 1500);
  const voted = resultOf(site.vote("a", "commit"));
  expect(await coordinator.decide({ deadlineMs: 100 })).toBe("abort");
  await coordinator.forget();
  await coordinator.begin(["a"], "second");
  await voted;
  expect(await coordinator.decide({ deadlineMs: 500 })).toBe("abort");
});

scenario("a rejected decide does not abort the next transaction", async (a, b) => {
  const first = new a.recipes.TwoPhaseCommit(a.zk, P);
  const second = new b.recipes.TwoPhaseCommit(b.zk, P);
  await first.begin(["s"], "first");
  await offline(a, 1500);
  expect(await resultOf(first.decide({ deadlineMs: 100 }))).toBe("DeadlineError unknown");
  await second.decide({ deadlineMs: 100 });
  await second.forget();
  await second.begin(["s"], "second");
  await b.sleep(8000);
  expect(await b.zk.exists(`${P}/decision`)).toBeNull();
});

scenario("a forget that waits through an outage does not delete the next transaction", async (a, b) => {
  const first = new a.recipes.TwoPhaseCommit(a.zk, P);
  const second = new b.recipes.TwoPhaseCommit(b.zk, P);
  await first.begin(["s"], "first");
  await offline(a, 1500);
  const forgotten = resultOf(first.forget());
  await second.forget();
  await second.begin(["s"], "second");
  await forgotten;
  expect(await b.zk.exists(P)).not.toBeNull();
});

scenario("the only consumer gets its items in order after a rejected take", async (a) => {
  const queue = new a.recipes.Queue(a.zk, P);
  for (const item of ["1", "2"]) await queue.put(item);
  faultAt(a, DELETE, "loseReply", 1000);
  expect(await resultOf(queue.take({ deadlineMs: 200 }))).toBe("DeadlineError unknown");
  expect([text(await queue.take()), text(await queue.take())]).toEqual(["1", "2"]);
});

scenario("a poll after a rejected take does not find the queue empty", async (a) => {
  const queue = new a.recipes.Queue(a.zk, P);
  await queue.put("1");
  faultAt(a, DELETE, "loseReply", 1000);
  expect(await resultOf(queue.take({ deadlineMs: 200 }))).toBe("DeadlineError unknown");
  expect(text(await queue.poll())).toBe("1");
});

scenario("a rejected claim does not use up the last worker id", async (a) => {
  await a.zk.create(P);
  const ids = new a.recipes.WorkerIds(a.zk, P, { count: 1 });
  faultAt(a, CREATE, "loseReply", 1000);
  expect(await resultOf(ids.claim({ deadlineMs: 200 }))).not.toBe("ok");
  expect(await resultOf(ids.claim())).toBe("ok");
});

scenario("a rejected tryAcquire does not make a free lock look taken", async (a) => {
  await a.zk.create(P);
  const lock = new a.recipes.Lock(a.zk, P);
  faultAt(a, CREATE, "loseReply", 1000);
  expect(await resultOf(lock.tryAcquire({ deadlineMs: 200 }))).not.toBe("ok");
  expect(await lock.tryAcquire()).toBeDefined();
});

scenario("a DYNAMIC registration takes over when its client unregisters the STATIC one", async (a) => {
  const services = new a.recipes.ServiceDiscovery(a.zk, P, { onError: () => {} });
  const service = { name: "web", id: "1", address: "host" };
  const old = await services.register({ ...service, serviceType: "STATIC" });
  const next = within(a, 30_000, services.register(service));
  await a.sleep(200);
  await old.unregister();
  expect(await next).toBe("ok");
});

// The two NONODE replies are settled together, as when they arrive in one TCP segment.
scenario("the first puts into a missing queue keep their order if only one has a deadline", async (a) => {
  await a.zk.exists("/");
  const create = a.zk.create.bind(a.zk);
  const arrived = a.sleep(200);
  let calls = 0;
  a.zk.create = ((...args: Parameters<typeof create>) => {
    const reply = create(...args);
    reply.catch(() => {});
    return ++calls <= 2 ? arrived.then(() => reply) : reply;
  }) as typeof a.zk.create;
  const queue = new a.recipes.Queue(a.zk, P);
  const paths = await Promise.all([queue.put("1", { deadlineMs: 5000 }), queue.put("2")]);
  expect(paths).toEqual(paths.toSorted());
});
