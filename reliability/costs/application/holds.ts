import assert from "node:assert/strict";
import { once } from "node:events";
import type { Hold } from "../../../src/recipes/index.ts";
import { type Feature, pause, until } from "./feature.ts";

const PARTITIONS = Array.from({ length: 12 }, (_, at) => `p${at}`);
/** How long a contended lock is kept. */
const HOLD_MS = 20;

/** The features that lock, elect, share out work and wait for each other. */
export const HOLD_FEATURES: readonly Feature[] = [
  {
    name: "lasting holds",
    uses: ["Lock", "WorkerIds", "uniqueName"],
    async start({ recipes: { Lock, WorkerIds, uniqueName }, zk, id, resources }) {
      const takers = [
        () => new Lock(zk, `/shards/${id}`).acquire(),
        async () => (await new WorkerIds(zk, "/worker-ids").claim()).hold,
        () => uniqueName(zk, "/names", "instance-"),
      ];
      const holds: Hold[] = [];
      // A hold that has ended with its connection is taken again.
      const take = async (at: number): Promise<void> => {
        await holds[at]?.release();
        holds[at] = await takers[at]!();
        holds[at].signal.addEventListener("abort", () => resources.disposed || take(at));
      };
      for (const at of takers.keys()) await take(at);
      resources.defer(async () => void (await Promise.all(holds.map((hold) => hold.release()))));
      return async () => assert(holds.every(({ isHeld }) => isHeld));
    },
  },
  {
    name: "contended locks",
    uses: ["Lock", "ReadWriteLock", "MultiLock", "Semaphore"],
    async start({ recipes: { Lock, ReadWriteLock, MultiLock, Semaphore }, zk }) {
      const lock = new Lock(zk, "/locks/ledger");
      const catalogue = new ReadWriteLock(zk, "/locks/catalogue");
      const accounts = new MultiLock(zk, ["/locks/debit", "/locks/credit"]);
      const semaphore = new Semaphore(zk, "/locks/exports", { maxLeases: 2 });
      return async (round) => {
        for (const acquire of [
          () => lock.acquire(),
          () => (round % 4 === 0 ? catalogue.acquireWrite() : catalogue.acquireRead()),
          () => accounts.acquire(),
          () => semaphore.acquire(),
        ]) {
          await using hold = await acquire();
          await pause(HOLD_MS);
          assert(hold.isHeld);
        }
      };
    },
  },
  {
    name: "leases",
    uses: ["Lease", "MultiLease"],
    async start({ recipes: { Lease, MultiLease }, zk, id }) {
      const options = { holder: id, durationMs: 10_000 };
      const lease = new Lease(zk, "/leases/report", options);
      const leases = new MultiLease(zk, "/leases/crawlers", { ...options, count: 2 });
      return () => Promise.all([lease.obtain(), leases.obtain()]);
    },
  },
  {
    name: "elections",
    uses: ["LeaderLatch", "LeaderSelector"],
    async start({ recipes: { LeaderLatch, LeaderSelector }, zk, id, resources }) {
      const latch = resources.use(new LeaderLatch(zk, "/elections/primary", { id }).start());
      return async () => {
        await using selector = new LeaderSelector(zk, "/elections/turns", { id });
        await selector.run(() => pause(HOLD_MS), { terms: 1 });
        assert((await latch.participants()).includes(id));
      };
    },
  },
  {
    name: "partitions",
    uses: ["PartitionWorker", "SetPartitioner"],
    async start({ recipes: { PartitionWorker, SetPartitioner }, zk, id: identifier, resources }) {
      const worker = new PartitionWorker(zk, "/partitions", {
        partitions: PARTITIONS,
        identifier,
        handler: (_, { signal }) => once(signal, "abort"),
      });
      resources.use(await worker.start());
      const partitioner = new SetPartitioner(zk, "/sets", { items: PARTITIONS, identifier, settleMs: 2000 });
      resources.use(partitioner.start());
      return () => until(() => worker.owned.length > 0 && partitioner.current?.items.length);
    },
  },
  {
    name: "barriers",
    uses: ["Barrier", "DoubleBarrier", "MemberQueue", "TwoPhaseCommit"],
    async start({ recipes: { Barrier, DoubleBarrier, MemberQueue, TwoPhaseCommit }, zk, id }) {
      const sites = ["east", "west"];
      const gate = new Barrier(zk, `/gates/${id}`);
      const table = new MemberQueue(zk, `/tables/${id}`, { members: sites.length });
      return async (round) => {
        await gate.close();
        await Promise.all([gate.wait(), pause(HOLD_MS).then(() => gate.open())]);

        const barriers = sites.map(() => new DoubleBarrier(zk, `/steps/${id}`, { members: sites.length }));
        await Promise.all(barriers.map((barrier) => barrier.enter()));
        await Promise.all(barriers.map((barrier) => barrier.leave()));

        for (const member of await Promise.all(sites.map(() => table.join()))) await member.leave();
        await table.reset();

        const transfer = new TwoPhaseCommit(zk, `/transfers/${id}-${round}`);
        await transfer.begin(sites, "100 from east to west");
        const votes = sites.map((site) => transfer.proposal().then(() => transfer.vote(site, "commit")));
        assert.equal(await transfer.decide(), "commit");
        await Promise.all(votes);
        await transfer.forget();
      };
    },
  },
];
