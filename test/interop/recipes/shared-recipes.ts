import { expect } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import {
  AtomicLong,
  Barrier,
  Counter,
  DoubleBarrier,
  GroupMember,
  type Job,
  LeaderLatch,
  LeaderSelector,
  Lease,
  Lock,
  LockingQueue,
  Party,
  PriorityQueue,
  Queue,
  type QueueOptions,
  ReadWriteLock,
  Semaphore,
  SetPartitioner,
  WorkerQueue,
} from "../../../src/recipes/index.ts";
import { appears, BASE, type PeerLibrary, readHolders, section, text } from "./shared-world.ts";

const RECIPE = `${BASE}/recipe`;

type Layout = "curator" | "kazoo";

/** One run in which both sides use a recipe `rounds` times. `peer` settles when the other side has finished. */
export interface RecipeContext {
  readonly zk: Client;
  readonly rounds: number;
  readonly peer: Promise<void>;
}

/** Our side of one shared recipe. */
export interface SharedRecipe {
  /** Its name in the peer's program. */
  readonly name: string;
  readonly peer: PeerLibrary;
  /** Runs before the peer starts. */
  readonly prepare?: (context: Omit<RecipeContext, "peer">) => Promise<void>;
  readonly run: (context: RecipeContext) => Promise<void>;
}

async function times(
  { rounds }: Pick<RecipeContext, "rounds">,
  work: (round: number) => Promise<void>,
): Promise<void> {
  for (let round = 0; round < rounds; round++) await work(round);
}

/**
 * The critical section of one of our rounds. In the first rounds we stay until the peer has queued behind us, which
 * guarantees contention however long the peer takes to warm up.
 */
async function contended({ zk, peer }: RecipeContext, round: number): Promise<void> {
  let isPeerDone = false;
  const done = (): void => {
    isPeerDone = true;
  };
  void peer.then(done, done);
  while (round < CONTENDED_ROUNDS && !isPeerDone) {
    if ((await zk.children(RECIPE)).children.length > 1) break;
  }
  await section(zk);
}

const CONTENDED_ROUNDS = 6;

async function lock(context: RecipeContext, layout: Layout): Promise<void> {
  const { zk } = context;
  const shared = new Lock(zk, RECIPE, { layout, data: "node" });
  await times(context, (round) => shared.run(() => contended(context, round)));
}

async function readWrite(context: RecipeContext, layout: Layout): Promise<void> {
  const { zk } = context;
  const shared = new ReadWriteLock(zk, RECIPE, { layout });
  await times(context, async (round) => {
    if (round % 2 === 0) {
      await using _writer = await shared.acquireWrite();
      await contended(context, round);
    } else {
      await using _reader = await shared.acquireRead();
      expect(await zk.exists(`${BASE}/inside`)).toBeNull();
    }
  });
}

async function semaphore(context: RecipeContext, layout: Layout): Promise<void> {
  const { zk } = context;
  const shared = new Semaphore(zk, RECIPE, { maxLeases: 2, layout });
  // Three of our tasks and one of the peer's compete for two leases.
  const task = (): Promise<void> =>
    times(context, async () => {
      await using _lease = await shared.acquire();
      const own = await zk.create(`${BASE}/holders/n-`, { mode: "ephemeral-sequential" });
      const { children } = await zk.children(`${BASE}/holders`);
      expect(children.length).toBeLessThanOrEqual(2);
      await zk.delete(own.path);
    });
  await Promise.all([task(), task(), task()]);
}

async function barrier(context: RecipeContext): Promise<void> {
  const { zk } = context;
  await times(context, async (round) => {
    const shared = new Barrier(zk, `${RECIPE}/${round}`);
    if (round % 2 === 0) {
      await zk.create(`${BASE}/opened-${round}`);
      await shared.open();
    } else {
      await shared.wait();
      expect(await zk.exists(`${BASE}/opened-${round}`)).not.toBeNull();
    }
  });
}

/**
 * kazoo fails if a container that it has seen is deleted, so a path shared with it under Curator's names must be kept
 * alive.
 */
const ensureBase = ({ zk }: { readonly zk: Client }): Promise<void> => zk.ensurePath(RECIPE);

async function closeBarriers(context: Omit<RecipeContext, "peer">): Promise<void> {
  await times(context, (round) => new Barrier(context.zk, `${RECIPE}/${round}`).close());
}

async function doubleBarrier(context: RecipeContext, layout: Layout): Promise<void> {
  const { zk } = context;
  await times(context, async (round) => {
    await zk.create(`${BASE}/entered-n-${round}`);
    const shared = new DoubleBarrier(zk, `${RECIPE}/${round}`, { members: 2, layout });
    await shared.enter();
    expect(await zk.exists(`${BASE}/entered-k-${round}`)).not.toBeNull();
    await zk.create(`${BASE}/leaves-n-${round}`);
    await shared.leave();
    expect(await zk.exists(`${BASE}/leaves-k-${round}`)).not.toBeNull();
  });
}

async function queue(context: RecipeContext, options: QueueOptions): Promise<void> {
  const { zk } = context;
  const from = new Queue(zk, `${BASE}/to-node`, options);
  const to = new Queue(zk, `${BASE}/to-peer`, options);
  const putting = times(context, async (round) => {
    await to.put(String(round));
  });
  await times(context, async (round) => expect(text(await from.take())).toBe(String(round)));
  await putting;
}

async function priorityQueue(context: RecipeContext): Promise<void> {
  const { zk } = context;
  await appears(zk, `${BASE}/all-put`);
  const from = new PriorityQueue(zk, `${BASE}/to-node`, { layout: "curator" });
  await times(context, async (round) =>
    expect(text(await from.take())).toBe(String(context.rounds - 1 - round)),
  );
}

async function lockingQueue(context: RecipeContext): Promise<void> {
  const { zk } = context;
  const from = new LockingQueue(zk, `${BASE}/to-node`);
  const to = new LockingQueue(zk, `${BASE}/to-peer`);
  const putting = times(context, async (round) => {
    await to.put(String(round));
  });
  await times(context, async (round) => {
    const item = await from.take();
    expect(text(item.data)).toBe(String(round));
    expect(await item.consume()).toBe(true);
  });
  await putting;
}

/** Leaves a job that has had an attempt for kazoo. */
async function failFirstJob({ zk }: Pick<RecipeContext, "zk">): Promise<void> {
  const queue = new WorkerQueue(zk, `${BASE}/to-peer`);
  await queue.put("failed");
  const worker = queue.work(() => Promise.reject(new Error("failed")), { backoff: { initialMs: 60_000 } });
  await new Promise((resolve) => worker.on(resolve));
  await worker.stop();
}

/** kazoo's jobs are JSON numbers. The first attempt at every tenth one fails. */
async function workerQueue(context: RecipeContext): Promise<void> {
  const { zk } = context;
  const rounds = Math.min(context.rounds, 50);
  const from = new WorkerQueue<number>(zk, `${BASE}/to-node`);
  const to = new WorkerQueue<number>(zk, `${BASE}/to-peer`);
  const done: number[] = [];
  const handler = (round: number, { attempt }: Job): void => {
    if (round % 10 === 0 && attempt === 1) throw new Error("the first attempt fails");
    done.push(round);
  };
  await using _ = from.work(handler, { concurrency: 4, backoff: { initialMs: 1 } });
  // kazoo takes jobs with keys like the others, and ignores a pause.
  await to.pause();
  for (let round = 0; round < rounds; round++)
    await to.put(round, round % 2 === 0 ? { key: `${round}` } : {});
  await context.peer;
  await from.drained();
  expect(done.sort((a, b) => a - b)).toEqual(Array.from({ length: rounds }, (_, round) => round));
}

async function counter(context: RecipeContext, layout: Layout): Promise<void> {
  const { zk } = context;
  const shared = new Counter(zk, RECIPE, { layout });
  await times(context, async () => {
    await shared.add(1);
  });
  await context.peer;
  expect(await shared.get()).toBe(2 * context.rounds);
}

async function atomicLong(context: RecipeContext): Promise<void> {
  const { zk } = context;
  const shared = new AtomicLong(zk, RECIPE);
  await times(context, async () => {
    await shared.increment();
  });
  await context.peer;
  expect(await shared.get()).toBe(BigInt(2 * context.rounds));
}

async function latch(context: RecipeContext): Promise<void> {
  const { zk } = context;
  await times(context, async (round) => {
    await using own = new LeaderLatch(zk, RECIPE, { id: "node" }).start();
    await own.lead();
    await contended(context, round);
  });
}

async function selector(context: RecipeContext, layout: Layout): Promise<void> {
  const { zk } = context;
  let round = 0;
  const own = new LeaderSelector(zk, RECIPE, { id: "node", layout });
  await own.run(() => contended(context, round++), { terms: context.rounds });
}

async function party({ zk }: RecipeContext): Promise<void> {
  await using _party = await new Party(zk, RECIPE, { identifier: "node" }).join();
  await using shallow = await new Party(zk, `${BASE}/shallow`, {
    identifier: "node",
    kind: "shallow",
  }).join();
  await appears(zk, `${BASE}/seen`);
  expect((await _party.members()).sort()).toEqual(["kazoo", "node"]);
  expect((await shallow.members()).sort()).toEqual(["kazoo", "node"]);
  await zk.create(`${BASE}/goodbye`);
}

async function group({ zk }: RecipeContext): Promise<void> {
  await using member = await new GroupMember(zk, RECIPE, "node", { payload: "N" }).start();
  await appears(zk, `${BASE}/seen`);
  // Curator lists itself before its znode exists, and our cache needs another read after that.
  await expect.poll(() => text(member.members().get("curator")), { timeout: 60_000 }).toBe("C");
  await zk.create(`${BASE}/goodbye`);
}

async function takeLease({ zk }: { readonly zk: Client }): Promise<void> {
  const lease = new Lease(zk, RECIPE, { holder: "node", durationMs: 600_000 });
  expect(await lease.obtain()).toBeGreaterThan(Date.now());
}

async function lease({ zk, peer }: RecipeContext): Promise<void> {
  await peer;
  expect(
    await new Lease(zk, `${BASE}/other`, { holder: "node", durationMs: 600_000 }).obtain(),
  ).toBeUndefined();
}

async function partitioner({ zk }: RecipeContext): Promise<void> {
  const options = { items: [1, 2, 9, 10], identifier: "node", settleMs: 1000 };
  await using own = new SetPartitioner(zk, RECIPE, options).start();
  await appears(zk, `${BASE}/seen`);
  const mine = await own.acquired();
  expect(mine.items).toEqual(["2", "10"]);
  await zk.create(`${BASE}/goodbye`);
}

/**
 * The critical sections that both sides enter. All rounds are exclusive, or every second one for the read/write lock.
 */
type Exclusive = "all" | "everySecond";

const counted = (run: SharedRecipe["run"], exclusive: Exclusive = "all"): SharedRecipe["run"] => {
  return async (context) => {
    await Promise.all([run(context), context.peer]);
    const seen = await readHolders(context.zk);
    expect(seen).toHaveLength(2 * (exclusive === "all" ? context.rounds : Math.ceil(context.rounds / 2)));
    // The sides really contended: they alternated in the critical section.
    const changes = [...seen].filter((who, i) => i > 0 && who !== seen[i - 1]).length;
    expect(changes).toBeGreaterThanOrEqual(CONTENDED_ROUNDS / 2);
  };
};

/** The recipes shared with Curator's programs. */
export const CURATOR: readonly SharedRecipe[] = [
  { name: "lock", peer: "curator", run: counted((context) => lock(context, "curator")) },
  {
    name: "readWrite",
    peer: "curator",
    run: counted((context) => readWrite(context, "curator"), "everySecond"),
  },
  { name: "semaphore", peer: "curator", run: (context) => semaphore(context, "curator") },
  { name: "selector", peer: "curator", run: counted((context) => selector(context, "curator")) },
  { name: "latch", peer: "curator", run: counted(latch) },
  { name: "barrier", peer: "curator", prepare: closeBarriers, run: barrier },
  { name: "doubleBarrier", peer: "curator", run: (context) => doubleBarrier(context, "curator") },
  { name: "simpleQueue", peer: "curator", run: (context) => queue(context, { layout: "zookeeper" }) },
  { name: "queue", peer: "curator", run: (context) => queue(context, { layout: "curator" }) },
  { name: "priorityQueue", peer: "curator", run: priorityQueue },
  { name: "counter", peer: "curator", run: (context) => counter(context, "curator") },
  { name: "atomicLong", peer: "curator", run: atomicLong },
  { name: "group", peer: "curator", run: group },
];

/** The recipes shared with kazoo's programs. */
export const KAZOO: readonly SharedRecipe[] = [
  { name: "lock", peer: "kazoo", run: counted((context) => lock(context, "kazoo")) },
  {
    name: "lock_of_both",
    peer: "kazoo",
    prepare: ensureBase,
    run: counted((context) => lock(context, "curator")),
  },
  {
    name: "read_write",
    peer: "kazoo",
    run: counted((context) => readWrite(context, "kazoo"), "everySecond"),
  },
  { name: "semaphore", peer: "kazoo", run: (context) => semaphore(context, "kazoo") },
  { name: "election", peer: "kazoo", run: counted((context) => selector(context, "kazoo")) },
  { name: "barrier", peer: "kazoo", prepare: closeBarriers, run: barrier },
  { name: "double_barrier", peer: "kazoo", run: (context) => doubleBarrier(context, "kazoo") },
  { name: "queue", peer: "kazoo", run: (context) => queue(context, { layout: "kazoo" }) },
  { name: "locking_queue", peer: "kazoo", run: lockingQueue },
  { name: "worker_queue", peer: "kazoo", prepare: failFirstJob, run: workerQueue },
  { name: "counter", peer: "kazoo", run: (context) => counter(context, "kazoo") },
  { name: "counter_of_curator", peer: "kazoo", run: (context) => counter(context, "curator") },
  { name: "party", peer: "kazoo", run: party },
  { name: "lease", peer: "kazoo", prepare: takeLease, run: lease },
  { name: "partitioner", peer: "kazoo", run: partitioner },
];
