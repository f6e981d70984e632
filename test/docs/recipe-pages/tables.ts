import type { Fields, Options } from "../../../src/base/arguments/index.ts";
import { BARRIER_CLOSE } from "../../../src/recipes/barriers/barrier.ts";
import { DOUBLE_BARRIER } from "../../../src/recipes/barriers/double-barrier.ts";
import { MEMBER_QUEUE, MEMBER_QUEUE_JOIN } from "../../../src/recipes/barriers/member-queue.ts";
import { LIVE_CONFIG } from "../../../src/recipes/caches/live-config.ts";
import { TREE_CACHE } from "../../../src/recipes/caches/tree-cache.ts";
import { PICK, REGISTER, SERVICE_DISCOVERY } from "../../../src/recipes/discovery/service-discovery.ts";
import { SERVICE } from "../../../src/recipes/discovery/service-instance.ts";
import { LEADER_LATCH } from "../../../src/recipes/elections/leader-latch.ts";
import { LEADER_SELECTOR, LEADER_SELECTOR_RUN } from "../../../src/recipes/elections/leader-selector.ts";
import { LEASE, MULTI_LEASE } from "../../../src/recipes/locks/lease.ts";
import { ACQUIRE, LOCK } from "../../../src/recipes/locks/lock.ts";
import { SEMAPHORE } from "../../../src/recipes/locks/semaphore.ts";
import { GROUP_MEMBER } from "../../../src/recipes/membership/group-member.ts";
import { PARTY } from "../../../src/recipes/membership/party.ts";
import { PERSISTENT_NODE } from "../../../src/recipes/membership/persistent-node.ts";
import { PERSISTENT_TTL_NODE } from "../../../src/recipes/membership/persistent-ttl-node.ts";
import { PARTITION_WORKER } from "../../../src/recipes/partitions/partition-worker.ts";
import { SET_PARTITIONER } from "../../../src/recipes/partitions/set-partitioner.ts";
import { PUT, TAKE } from "../../../src/recipes/queues/item-store.ts";
import { LOCKING_QUEUE, LOCKING_QUEUE_PUT } from "../../../src/recipes/queues/locking-queue.ts";
import { PRIORITY_QUEUE, QUEUE } from "../../../src/recipes/queues/queue.ts";
import { WORK } from "../../../src/recipes/queues/queue-worker.ts";
import {
  WORKER_QUEUE_JOBS,
  WORKER_QUEUE_PAUSE,
  WORKER_QUEUE_PUT,
} from "../../../src/recipes/queues/worker-queue.ts";
import { SCHEDULED_JOB } from "../../../src/recipes/scheduling/scheduled-job.ts";
import { REPORTS } from "../../../src/recipes/shared/report.ts";
import { VALUES } from "../../../src/recipes/shared/value-format.ts";
import { ATOMIC_LONG } from "../../../src/recipes/values/atomic-long.ts";
import { COUNTER } from "../../../src/recipes/values/counter.ts";
import { UNIQUE_IDS, WORKER_IDS } from "../../../src/recipes/values/unique-ids.ts";

/** The calls that take the options, the file in src/recipes that defines them, and the constant's name. */
export type Table = readonly [calls: string, file: string, name: string, description: Options<Fields>];

/**
 * The option tables of docs/reference/recipes, by page and by the heading of a recipe's section. Unlisted calls take only
 * `signal` and `deadlineMs`, the options of `Lock`, or no options.
 */
export const TABLES: Readonly<Record<string, Readonly<Record<string, readonly Table[]>>>> = {
  barriers: {
    Barrier: [["close(options)", "barriers/barrier", "BARRIER_CLOSE", BARRIER_CLOSE]],
    DoubleBarrier: [
      [
        "new DoubleBarrier(client, path, options)",
        "barriers/double-barrier",
        "DOUBLE_BARRIER",
        DOUBLE_BARRIER,
      ],
    ],
    MemberQueue: [
      ["new MemberQueue(client, path, options)", "barriers/member-queue", "MEMBER_QUEUE", MEMBER_QUEUE],
      ["join(options)", "barriers/member-queue", "MEMBER_QUEUE_JOIN", MEMBER_QUEUE_JOIN],
    ],
    TwoPhaseCommit: [],
  },
  elections: {
    LeaderLatch: [
      ["new LeaderLatch(client, path, options)", "elections/leader-latch", "LEADER_LATCH", LEADER_LATCH],
    ],
    LeaderSelector: [
      [
        "new LeaderSelector(client, path, options)",
        "elections/leader-selector",
        "LEADER_SELECTOR",
        LEADER_SELECTOR,
      ],
      ["run(lead, options)", "elections/leader-selector", "LEADER_SELECTOR_RUN", LEADER_SELECTOR_RUN],
    ],
  },
  locks: {
    Lock: [
      ["new Lock(client, path, options)", "locks/lock", "LOCK", LOCK],
      ["acquire(options), run(work, options)", "locks/lock", "ACQUIRE", ACQUIRE],
    ],
    ReadWriteLock: [],
    MultiLock: [],
    Semaphore: [["new Semaphore(client, path, options)", "locks/semaphore", "SEMAPHORE", SEMAPHORE]],
    "Lease and MultiLease": [
      ["new Lease(client, path, options)", "locks/lease", "LEASE", LEASE],
      ["new MultiLease(client, path, options)", "locks/lease", "MULTI_LEASE", MULTI_LEASE],
    ],
  },
  membership: {
    "GroupMember and Party": [
      ["new GroupMember(client, path, id, options)", "membership/group-member", "GROUP_MEMBER", GROUP_MEMBER],
      ["new Party(client, path, options)", "membership/party", "PARTY", PARTY],
    ],
    ServiceDiscovery: [
      [
        "new ServiceDiscovery(client, path, options)",
        "discovery/service-discovery",
        "SERVICE_DISCOVERY",
        SERVICE_DISCOVERY,
      ],
      ["register(service)", "discovery/service-instance", "SERVICE", SERVICE],
      ["register(service, options)", "discovery/service-discovery", "REGISTER", REGISTER],
      ["pick(name, options)", "discovery/service-discovery", "PICK", PICK],
    ],
    "PersistentNode and PersistentTtlNode": [
      [
        "new PersistentNode(client, path, options)",
        "membership/persistent-node",
        "PERSISTENT_NODE",
        PERSISTENT_NODE,
      ],
      [
        "new PersistentTtlNode(client, path, options)",
        "membership/persistent-ttl-node",
        "PERSISTENT_TTL_NODE",
        PERSISTENT_TTL_NODE,
      ],
    ],
    SetPartitioner: [
      [
        "new SetPartitioner(client, path, options)",
        "partitions/set-partitioner",
        "SET_PARTITIONER",
        SET_PARTITIONER,
      ],
    ],
  },
  partitions: {
    PartitionWorker: [
      [
        "new PartitionWorker(client, path, options)",
        "partitions/partition-worker",
        "PARTITION_WORKER",
        PARTITION_WORKER,
      ],
    ],
  },
  "scheduled-jobs": {
    ScheduledJob: [
      [
        "new ScheduledJob(client, path, options), new CronCoordinator(client, path, options)",
        "scheduling/scheduled-job",
        "SCHEDULED_JOB",
        SCHEDULED_JOB,
      ],
    ],
  },
  queues: {
    WorkerQueue: [
      ["new WorkerQueue(client, path, options)", "shared/value-format", "VALUES", VALUES],
      ["put(job, options)", "queues/worker-queue", "WORKER_QUEUE_PUT", WORKER_QUEUE_PUT],
      ["jobs(options)", "queues/worker-queue", "WORKER_QUEUE_JOBS", WORKER_QUEUE_JOBS],
      ["pause(options)", "queues/worker-queue", "WORKER_QUEUE_PAUSE", WORKER_QUEUE_PAUSE],
      ["work(handler, options)", "queues/queue-worker", "WORK", WORK],
    ],
    "Queue and PriorityQueue": [
      ["new Queue(client, path, options)", "queues/queue", "QUEUE", QUEUE],
      ["new PriorityQueue(client, path, options)", "queues/queue", "PRIORITY_QUEUE", PRIORITY_QUEUE],
      ["put(data, options)", "queues/item-store", "PUT", PUT],
      ["take(options), poll(options)", "queues/item-store", "TAKE", TAKE],
    ],
    LockingQueue: [
      ["new LockingQueue(client, path, options)", "queues/locking-queue", "LOCKING_QUEUE", LOCKING_QUEUE],
      ["put(data, options)", "queues/locking-queue", "LOCKING_QUEUE_PUT", LOCKING_QUEUE_PUT],
    ],
  },
  "shared-data": {
    "Live configuration": [
      ["liveConfig(client, path, options)", "caches/live-config", "LIVE_CONFIG", LIVE_CONFIG],
    ],
    Caches: [["new TreeCache(client, path, options)", "caches/tree-cache", "TREE_CACHE", TREE_CACHE]],
    SharedValue: [["watch(listener, options)", "shared/report", "REPORTS", REPORTS]],
    "Counter and AtomicLong": [
      ["new Counter(client, path, options)", "values/counter", "COUNTER", COUNTER],
      ["new AtomicLong(client, path, options)", "values/atomic-long", "ATOMIC_LONG", ATOMIC_LONG],
    ],
    "Unique IDs": [
      ["new UniqueIds(client, path, options)", "values/unique-ids", "UNIQUE_IDS", UNIQUE_IDS],
      ["new WorkerIds(client, path, options)", "values/unique-ids", "WORKER_IDS", WORKER_IDS],
    ],
  },
};

/** The classes whose members a section lists, by the section's heading, as `<file in src/recipes>#<class>`. */
export const CLASSES: Readonly<Record<string, readonly string[]>> = {
  Barrier: ["barriers/barrier#Barrier"],
  DoubleBarrier: ["barriers/double-barrier#DoubleBarrier"],
  MemberQueue: ["barriers/member-queue#MemberQueue"],
  TwoPhaseCommit: ["transactions/two-phase-commit#TwoPhaseCommit"],
  LeaderLatch: ["elections/leader-latch#LeaderLatch"],
  LeaderSelector: ["elections/leader-selector#LeaderSelector"],
  Lock: ["locks/lock#Lock"],
  ReadWriteLock: ["locks/read-write-lock#ReadWriteLock"],
  MultiLock: ["locks/multi-lock#MultiLock", "locks/multi-lock#MultiHold"],
  Semaphore: ["locks/semaphore#Semaphore"],
  "Lease and MultiLease": ["locks/lease#Lease", "locks/lease#MultiLease"],
  "GroupMember and Party": ["membership/group-member#GroupMember", "membership/party#Party"],
  ServiceDiscovery: [
    "discovery/service-discovery#ServiceDiscovery",
    "discovery/registration#Registration",
    "discovery/dubbo-registry#DubboRegistry",
  ],
  "PersistentNode and PersistentTtlNode": [
    "membership/persistent-node#PersistentNode",
    "membership/persistent-ttl-node#PersistentTtlNode",
  ],
  PartitionWorker: ["partitions/partition-worker#PartitionWorker"],
  ScheduledJob: ["scheduling/scheduled-job#ScheduledJob", "scheduling/cron-coordinator#CronCoordinator"],
  SetPartitioner: ["partitions/set-partitioner#SetPartitioner"],
  "Queue and PriorityQueue": ["queues/queue#Queue", "queues/queue#PriorityQueue"],
  LockingQueue: ["queues/locking-queue#LockingQueue", "queues/taken-item#TakenItem"],
  WorkerQueue: ["queues/worker-queue#WorkerQueue", "queues/queue-worker#QueueWorker"],
  "Live configuration": ["caches/live-config#LiveConfig"],
  Caches: [
    "caches/node-cache#NodeCache",
    "caches/children-cache#ChildrenCache",
    "caches/tree-cache#TreeCache",
  ],
  SharedValue: ["values/shared-value#SharedValue"],
  "Counter and AtomicLong": ["values/counter#Counter", "values/atomic-long#AtomicLong"],
  "Unique IDs": ["values/unique-ids#UniqueIds", "values/unique-ids#WorkerIds"],
};
