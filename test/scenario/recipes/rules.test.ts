// Every recipe runs through a rule that comes and goes. Each has its own session and subtree, and they share the rule.
import { createHash } from "node:crypto";
import { describe, expect, it, onTestFailed } from "vitest";
import { addRule, removeRules } from "../../../src/actions/rules.ts";
import { type Client, Perms } from "../../../src/client/index.ts";
import * as recipes from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { until } from "../../support/until.ts";

interface World {
  /** The client that the rule selects, and one that is exempt. */
  readonly zk: Client;
  readonly admin: Client;
  readonly denies: boolean;
  /** Calls `meanwhile` while the rule is in force, and resolves when the rule has been removed. */
  readonly during: (meanwhile: () => Promise<unknown>) => Promise<void>;
  /** Ends the session of `zk`, and resolves when it has the next. */
  readonly expire: () => Promise<void>;
}
type Case = (world: World) => Promise<unknown>;

const P = "/recipe";
const QUIET = { onError() {} };
const JSON_VALUES = { codec: recipes.jsonCodec() };
const holds = (isTrue: () => Promise<boolean> | boolean) => until("the recipe's state", isTrue, 30_000);

/** A call that is made under the rule gets the denial, and the same object works afterwards. */
const called =
  <R>(create: (zk: Client) => R, call: (recipe: R) => Promise<unknown>): Case =>
  async ({ zk, denies, during }) => {
    const recipe = create(zk);
    await during(() =>
      denies ? expect(call(recipe)).rejects.toMatchObject({ code: "NOAUTH" }) : call(recipe),
    );
    await call(recipe);
  };

/** A call that is waiting when the rule begins continues afterwards, even in a new session. */
const waiting =
  (wait: (zk: Client) => Promise<unknown>, unblock = wait): Case =>
  async ({ zk, admin, during, expire }) => {
    let unblocked: Promise<unknown> | undefined;
    await Promise.all([wait(zk), during(() => expire().then(() => void (unblocked = unblock(admin))))]);
    await unblocked;
  };

/** A holder learns under the rule that its znode was deleted, and a waiter takes over afterwards. */
const held =
  (acquire: (zk: Client) => Promise<{ signal: AbortSignal }>, parent = P): Case =>
  async (world) => {
    const { signal } = await acquire(world.zk);
    const [name] = (await world.admin.children(parent)).children;
    const takeAway = () =>
      Promise.all([world.admin.delete(`${parent}/${name}`), holds(() => signal.aborted)]);
    await Promise.all([acquire(world.zk), world.during(takeAway)]);
  };

/** Background work that has lost its session and znodes under the rule creates a child of `parent` again. */
const restored =
  (start: (zk: Client) => unknown, parent = P): Case =>
  async ({ zk, admin, during, expire }) => {
    const hasChild = async () => ((await admin.exists(parent))?.numChildren ?? 0) > 0;
    await start(zk);
    await holds(hasChild);
    await during(expire);
    await holds(hasChild);
  };

/** A follower of `P/a` sees a change that it has missed with its session under the rule. */
const followed =
  <R>(start: (zk: Client) => Promise<R>, read: (recipe: R) => unknown): Case =>
  async ({ zk, admin, during, expire }) => {
    await admin.putJson(`${P}/a`, 1);
    const recipe = await start(zk);
    await during(() => admin.putJson(`${P}/a`, 2).then(expire));
    await holds(() => read(recipe) === 2);
  };

const LEASE = { holder: "a", durationMs: 60_000 };
const CASES: Readonly<Record<string, Case>> = {
  AtomicLong: called(
    (zk) => new recipes.AtomicLong(zk, P),
    (long) => long.increment(),
  ),
  Counter: called(
    (zk) => new recipes.Counter(zk, P),
    (counter) => counter.add(1),
  ),
  UniqueIds: called(
    (zk) => new recipes.UniqueIds(zk, P),
    (ids) => ids.next(),
  ),
  WorkerIds: called(
    (zk) => new recipes.WorkerIds(zk, P, { count: 2 }),
    (ids) => ids.claim(),
  ),
  Lease: called(
    (zk) => new recipes.Lease(zk, P, LEASE),
    (lease) => lease.obtain(),
  ),
  MultiLease: called(
    (zk) => new recipes.MultiLease(zk, P, { ...LEASE, count: 1 }),
    (lease) => lease.obtain(),
  ),
  Lock: held((zk) => new recipes.Lock(zk, P).acquire()),
  MultiLock: held((zk) => new recipes.MultiLock(zk, [P]).acquire()),
  ReadWriteLock: held((zk) => new recipes.ReadWriteLock(zk, P).acquireWrite()),
  Semaphore: held((zk) => new recipes.Semaphore(zk, P, { maxLeases: 1 }).acquire(), `${P}/leases`),
  "LeaderLatch's leader": held((zk) => {
    const latch = new recipes.LeaderLatch(zk, P, QUIET).start();
    latch.on(({ type }) => void (type === "loss" && latch.close()));
    return latch.lead();
  }),
  DoubleBarrier: waiting((zk) => new recipes.DoubleBarrier(zk, P, { members: 2 }).enter()),
  MemberQueue: waiting((zk) => new recipes.MemberQueue(zk, P, { members: 2 }).join()),
  Queue: waiting(
    (zk) => new recipes.Queue(zk, P).take(),
    (zk) => new recipes.Queue(zk, P).put(""),
  ),
  PriorityQueue: waiting(
    (zk) => new recipes.PriorityQueue(zk, P).take(),
    (zk) => new recipes.PriorityQueue(zk, P).put("", 1),
  ),
  LockingQueue: waiting(
    (zk) => new recipes.LockingQueue(zk, P).take(),
    (zk) => new recipes.LockingQueue(zk, P).put(""),
  ),
  async Barrier({ zk, admin, during, expire }) {
    const barrier = new recipes.Barrier(admin, P);
    await barrier.close();
    await Promise.all([new recipes.Barrier(zk, P).wait(), during(() => expire().then(() => barrier.open()))]);
  },
  async TwoPhaseCommit({ zk, admin, during, expire }) {
    const site = new recipes.TwoPhaseCommit(admin, P);
    await site.begin(["a"]);
    await Promise.all([
      new recipes.TwoPhaseCommit(zk, P).decide(),
      during(() => expire().then(() => site.vote("a", "commit"))),
    ]);
  },
  async WorkerQueue({ zk, admin, during, expire }) {
    await using _ = new recipes.WorkerQueue(zk, P, QUIET).work(() => {});
    const queue = new recipes.WorkerQueue(admin, P);
    await during(() => expire().then(() => Promise.all([queue.put(1), queue.put(2, { delayMs: 1 })])));
    await holds(async () => (await queue.size()) === 0);
  },
  async PersistentTtlNode({ zk, admin, during }) {
    await using _ = await new recipes.PersistentTtlNode(zk, P, { ttlMs: 1000, ...QUIET }).start();
    await during(() => admin.deleteAll(P));
    await holds(async () => (await admin.exists(`${P}/touch`)) !== null);
  },
  LeaderLatch: restored((zk) => new recipes.LeaderLatch(zk, P, QUIET).start()),
  LeaderSelector: restored((zk) => {
    const lead = (_: unknown, signal: AbortSignal) =>
      new Promise<void>((end) => signal.addEventListener("abort", () => end()));
    // It rejects when the client is closed.
    new recipes.LeaderSelector(zk, P).run(lead).catch(() => {});
  }),
  SetPartitioner: restored(
    (zk) => new recipes.SetPartitioner(zk, P, { items: ["a"], settleMs: 1, ...QUIET }).start(),
    `${P}/locks/a`,
  ),
  PartitionWorker: restored(
    (zk) => new recipes.PartitionWorker(zk, P, { partitions: ["a"], handler() {}, ...QUIET }).start(),
    `${P}/owners`,
  ),
  async ScheduledJob({ zk, during }) {
    const job = new recipes.ScheduledJob(zk, P, QUIET);
    await job.run(1, () => during(async () => {}));
    expect((await job.run(2, () => {})).hasRun).toBe(true);
  },
  async CronCoordinator({ zk, during }) {
    const jobs = new recipes.CronCoordinator(zk, P, QUIET);
    const keyAt = (ms: number): string => `a:${new Date(ms).toISOString()}`;
    await jobs.shouldRun(keyAt(1));
    await during(async () => void jobs.onComplete(keyAt(1)));
    expect(await jobs.shouldRun(keyAt(2))).toBe(true);
  },
  PersistentNode: restored((zk) => new recipes.PersistentNode(zk, `${P}/a`, QUIET).start()),
  Party: restored((zk) => new recipes.Party(zk, P, QUIET).join()),
  GroupMember: restored((zk) => new recipes.GroupMember(zk, P, "a", QUIET).start()),
  ServiceDiscovery: restored(
    (zk) => new recipes.ServiceDiscovery(zk, P, QUIET).register({ name: "db", address: "h" }),
    `${P}/db`,
  ),
  DubboRegistry: restored(
    (zk) => new recipes.DubboRegistry(zk, P, QUIET).register("s", "providers", "u"),
    `${P}/s/providers`,
  ),
  NodeCache: followed(
    (zk) => new recipes.NodeCache(zk, `${P}/a`, JSON_VALUES).start(),
    (cache) => cache.current?.value,
  ),
  ChildrenCache: followed(
    (zk) => new recipes.ChildrenCache(zk, P, JSON_VALUES).start(),
    (cache) => cache.get("a")?.value,
  ),
  TreeCache: followed(
    (zk) => new recipes.TreeCache(zk, P, JSON_VALUES).start(),
    (cache) => cache.get(`${P}/a`)?.value,
  ),
  LiveConfig: followed(
    (zk) => recipes.liveConfig(zk, `${P}/a`, QUIET),
    (config) => config.value,
  ),
  SharedValue: followed(
    async (zk) => {
      const seen: unknown[] = [];
      await new recipes.SharedValue(zk, `${P}/a`, 0, JSON_VALUES).watch(
        ({ value }) => seen.push(value),
        QUIET,
      );
      return seen;
    },
    (seen) => seen.at(-1),
  ),
};

it("the table has every recipe", () => {
  const results = [
    "Hold",
    "JobError",
    "LostError",
    "MissedRunError",
    "MultiHold",
    "PartitionError",
    "QueueWorker",
    "Registration",
    "TakenItem",
    "UnrecoverableError",
  ];
  expect(
    Object.keys(recipes)
      .filter((name) => /^[A-Z]/.test(name) && !(name in CASES))
      .sort(),
  ).toEqual(results);
});

function startWithSuperUser(): Promise<TestServer> {
  const digest = createHash("sha1").update("super:s3cr3t").digest("base64");
  return startTestServer({
    settings: { extendedTypesEnabled: "true", "DigestAuthenticationProvider.superDigest": `super:${digest}` },
  });
}

describe("a waiting call", () => {
  const WAITS: Readonly<Record<string, (zk: Client) => Promise<unknown>>> = {
    lock: (zk) => new recipes.Lock(zk, P).acquire(),
    latch: (zk) => new recipes.LeaderLatch(zk, P, QUIET).start().lead(),
    queue: (zk) => new recipes.Queue(zk, P).take(),
    barrier: (zk) => new recipes.DoubleBarrier(zk, P, { members: 3 }).enter(),
  };
  const steps = async (zk: Client): Promise<void> => {
    for (let step = 0; step < 30; step++) await zk.exists("/");
  };

  it.each(Object.entries(WAITS))("of a %s rejects when an ACL denies it", async (_, wait) => {
    await using server = await startTestServer();
    const other = await server.connect();
    const zk = await server.connect();
    wait(other).catch(() => {});
    await steps(other);
    const result = wait(zk).catch((error: unknown) => error);
    await steps(zk);
    await other.setAcl(P, [{ perms: Perms.admin, id: { scheme: "world", id: "anyone" } }]);
    await server.expireSession(zk.session!.id);
    expect(await result).toMatchObject({ code: "NOAUTH" });
  });

  it("resumes after a restriction of writes", async () => {
    await using server = await startWithSuperUser();
    const admin = await server.connect();
    const zk = await server.connect();
    await admin.addAuth("digest", "super:s3cr3t");
    const taken = new recipes.Queue(zk, P, JSON_VALUES).take();
    await steps(zk);
    const id = await addRule(admin, { rule: `subtree ${P} write=nobody` });
    await new recipes.Queue(admin, P, JSON_VALUES).put(7);
    await steps(zk);
    expect(await new recipes.Queue(admin, P).size()).toBe(1);
    await removeRules(admin, [id]);
    expect(await taken).toBe(7);
  });

  /** Each starts a call of `zk` that waits, and whose next write follows `unblock`. */
  type Blocked = (
    zk: Client,
    admin: Client,
  ) => Promise<{ call: Promise<unknown>; unblock: () => Promise<unknown> }>;
  const BLOCKED: Readonly<Record<string, Blocked>> = {
    async coordinator(zk, admin) {
      const site = new recipes.TwoPhaseCommit(admin, P);
      await site.begin(["a"]);
      return { call: new recipes.TwoPhaseCommit(zk, P).decide(), unblock: () => site.vote("a", "commit") };
    },
    async "multi-lock"(zk, admin) {
      const hold = await new recipes.Lock(admin, `${P}/a`).acquire();
      return {
        call: new recipes.MultiLock(zk, [`${P}/a`, `${P}/b`]).acquire(),
        unblock: () => hold.release(),
      };
    },
    async "semaphore's second waiter"(zk, admin) {
      const semaphore = new recipes.Semaphore(admin, P, { maxLeases: 2 });
      const holds = [await semaphore.acquire(), await semaphore.acquire()];
      const first = semaphore.acquire();
      await steps(admin);
      return {
        call: new recipes.Semaphore(zk, P, { maxLeases: 2 }).acquire(),
        unblock: () => Promise.all([...holds.map((hold) => hold.release()), first]),
      };
    },
  };

  it.each(Object.entries(BLOCKED))("of a %s outlasts a rule that denies its next step", async (_, block) => {
    await using server = await startWithSuperUser();
    const admin = await server.connect();
    const zk = await server.connect();
    await admin.addAuth("digest", "super:s3cr3t");
    const { call, unblock } = await block(zk, admin);
    const result = call.then(
      () => "resumed",
      (error: unknown) => error,
    );
    await steps(zk);
    const id = await addRule(admin, { rule: `subtree ${P} write=nobody` });
    await unblock();
    await steps(zk);
    await removeRules(admin, [id]);
    expect(await result).toBe("resumed");
  });

  it("of a coordinator outlasts a quota", async () => {
    await using server = await startTestServer({ settings: { enforceQuota: true } });
    const other = await server.connect();
    const zk = await server.connect();
    const { call, unblock } = await BLOCKED.coordinator!(zk, other);
    const result = call.catch((error: unknown) => error);
    await steps(zk);
    const quota = `/zookeeper/quota${P}`;
    await other.createAll(`${quota}/zookeeper_limits`, {
      data: "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=2",
    });
    await other.create(`${quota}/zookeeper_stats`, { data: "count=0,bytes=0" });
    await unblock();
    await steps(zk);
    expect(await other.exists(`${P}/decision`)).toBeNull();
    await other.deleteAll(quota);
    expect(await result).toBe("commit");
  });
});

/** Returns a function whose promises resolve after every case has called it and `action` has run. */
function barrier(action: () => Promise<unknown>): () => Promise<unknown> {
  let left = Object.keys(CASES).length;
  let open!: () => void;
  const done = new Promise<void>((resolve) => (open = resolve)).then(action);
  return () => {
    if (--left === 0) open();
    return done;
  };
}

describe.each([
  ["a block", "address 127.0.0.1 block", true],
  ["a limit", "address 127.0.0.1 requests=300", false],
  ["a restriction", "subtree /app read=nobody", true],
])("after %s", (_, rule, denies) => {
  it("every recipe resumes", async () => {
    await using server = await startWithSuperUser();
    const admin = await server.connect();
    await admin.addAuth("digest", "super:s3cr3t");
    let id: string;
    const added = barrier(async () => (id = await addRule(admin, { rule })));
    const removed = barrier(() => removeRules(admin, [id]));
    const stages = new Map<string, string>();
    onTestFailed(() => console.log(stages));
    const runs = Object.entries(CASES).map(async ([name, run]) => {
      const zk = await server.connect({ sessionTimeoutMs: 60_000 });
      await admin.ensurePath(`/app/${name}`);
      // Every round trip lets the recipe make one more step.
      const steps = async (count: number): Promise<void> => {
        for (let step = 0; step < count; step++) await zk.exists("/").catch(() => {});
      };
      const world: World = {
        zk: zk.namespace(`/app/${name}`),
        admin: admin.namespace(`/app/${name}`),
        denies,
        async during(meanwhile) {
          await steps(30).then(added);
          stages.set(name, "under the rule");
          await meanwhile();
          await steps(3);
          stages.set(name, "resuming");
          await removed();
        },
        async expire() {
          await Promise.all([zk.when("expired"), server.expireSession(zk.session!.id)]);
          await zk.when("connected");
        },
      };
      await expect(
        run(world).then(() => "resumed"),
        name,
      ).resolves.toBe("resumed");
      stages.delete(name);
    });
    await Promise.all(runs);
  }, 90_000);
});
