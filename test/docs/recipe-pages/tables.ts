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
import { LOCKING_QUEUE_PUT } from "../../../src/recipes/queues/locking-queue.ts";
import { PRIORITY_QUEUE, QUEUE } from "../../../src/recipes/queues/queue.ts";
import { WORK } from "../../../src/recipes/queues/queue-worker.ts";
import { WORKER_QUEUE_PUT } from "../../../src/recipes/queues/worker-queue.ts";
import { SCHEDULED_JOB } from "../../../src/recipes/scheduling/scheduled-job.ts";
import { ERRORS } from "../../../src/recipes/shared/report.ts";
import { OPTIONAL_VALUES, VALUES } from "../../../src/recipes/shared/value-format.ts";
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
    Barrier: [["close(options)", "barrier", "BARRIER_CLOSE", BARRIER_CLOSE]],
    DoubleBarrier: [
      ["new DoubleBarrier(client, path, options)", "double-barrier", "DOUBLE_BARRIER", DOUBLE_BARRIER],
    ],
    MemberQueue: [
      ["new MemberQueue(client, path, options)", "member-queue", "MEMBER_QUEUE", MEMBER_QUEUE],
      ["join(options)", "member-queue", "MEMBER_QUEUE_JOIN", MEMBER_QUEUE_JOIN],
    ],
    TwoPhaseCommit: [],
  },
  elections: {
    LeaderLatch: [["new LeaderLatch(client, path, options)", "leader-latch", "LEADER_LATCH", LEADER_LATCH]],
    LeaderSelector: [
      ["new LeaderSelector(client, path, options)", "leader-selector", "LEADER_SELECTOR", LEADER_SELECTOR],
      ["run(lead, options)", "leader-selector", "LEADER_SELECTOR_RUN", LEADER_SELECTOR_RUN],
    ],
  },
  locks: {
    Lock: [
      ["new Lock(client, path, options)", "lock", "LOCK", LOCK],
      ["acquire(options), run(work, options)", "lock", "ACQUIRE", ACQUIRE],
    ],
    ReadWriteLock: [],
    MultiLock: [],
    Semaphore: [["new Semaphore(client, path, options)", "semaphore", "SEMAPHORE", SEMAPHORE]],
    "Lease and MultiLease": [
      ["new Lease(client, path, options)", "lease", "LEASE", LEASE],
      ["new MultiLease(client, path, options)", "lease", "MULTI_LEASE", MULTI_LEASE],
    ],
  },
  membership: {
    "GroupMember and Party": [
      ["new GroupMember(client, path, id, options)", "group-member", "GROUP_MEMBER", GROUP_MEMBER],
      ["new Party(client, path, options)", "party", "PARTY", PARTY],
    ],
    ServiceDiscovery: [
      [
        "new ServiceDiscovery(client, path, options)",
        "service-discovery",
        "SERVICE_DISCOVERY",
        SERVICE_DISCOVERY,
      ],
      ["register(service)", "service-instance", "SERVICE", SERVICE],
      ["register(service, options)", "service-discovery", "REGISTER", REGISTER],
      ["pick(name, options)", "service-discovery", "PICK", PICK],
    ],
    "PersistentNode and PersistentTtlNode": [
      ["new PersistentNode(client, path, options)", "persistent-node", "PERSISTENT_NODE", PERSISTENT_NODE],
      [
        "new PersistentTtlNode(client, path, options)",
        "persistent-ttl-node",
        "PERSISTENT_TTL_NODE",
        PERSISTENT_TTL_NODE,
      ],
    ],
    SetPartitioner: [
      ["new SetPartitioner(client, path, options)", "set-partitioner", "SET_PARTITIONER", SET_PARTITIONER],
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
      ["new WorkerQueue(client, path, options)", "internal/value-format", "VALUES", VALUES],
      ["put(job, options)", "worker-queue", "WORKER_QUEUE_PUT", WORKER_QUEUE_PUT],
      ["work(handler, options)", "queue-worker", "WORK", WORK],
    ],
    "Queue and PriorityQueue": [
      ["new Queue(client, path, options)", "queue", "QUEUE", QUEUE],
      ["new PriorityQueue(client, path, options)", "queue", "PRIORITY_QUEUE", PRIORITY_QUEUE],
      ["put(data, options)", "internal/item-store", "PUT", PUT],
      ["take(options), poll(options)", "internal/item-store", "TAKE", TAKE],
    ],
    LockingQueue: [
      [
        "new LockingQueue(client, path, options)",
        "internal/value-format",
        "OPTIONAL_VALUES",
        OPTIONAL_VALUES,
      ],
      ["put(data, options)", "locking-queue", "LOCKING_QUEUE_PUT", LOCKING_QUEUE_PUT],
    ],
  },
  "shared-data": {
    "Live configuration": [["liveConfig(client, path, options)", "live-config", "LIVE_CONFIG", LIVE_CONFIG]],
    Caches: [["new TreeCache(client, path, options)", "tree-cache", "TREE_CACHE", TREE_CACHE]],
    SharedValue: [["watch(listener, options)", "internal/report", "ERRORS", ERRORS]],
    "Counter and AtomicLong": [
      ["new Counter(client, path, options)", "counter", "COUNTER", COUNTER],
      ["new AtomicLong(client, path, options)", "atomic-long", "ATOMIC_LONG", ATOMIC_LONG],
    ],
    "Unique IDs": [
      ["new UniqueIds(client, path, options)", "unique-ids", "UNIQUE_IDS", UNIQUE_IDS],
      ["new WorkerIds(client, path, options)", "unique-ids", "WORKER_IDS", WORKER_IDS],
    ],
  },
};

/** The classes whose members a section lists, by the section's heading, as `<file in src/recipes>#<class>`. */
export const CLASSES: Readonly<Record<string, readonly string[]>> = {
  Barrier: ["barrier#Barrier"],
  DoubleBarrier: ["double-barrier#DoubleBarrier"],
  MemberQueue: ["member-queue#MemberQueue"],
  TwoPhaseCommit: ["two-phase-commit#TwoPhaseCommit"],
  LeaderLatch: ["leader-latch#LeaderLatch"],
  LeaderSelector: ["leader-selector#LeaderSelector"],
  Lock: ["lock#Lock"],
  ReadWriteLock: ["read-write-lock#ReadWriteLock"],
  MultiLock: ["multi-lock#MultiLock", "multi-lock#MultiHold"],
  Semaphore: ["semaphore#Semaphore"],
  "Lease and MultiLease": ["lease#Lease", "lease#MultiLease"],
  "GroupMember and Party": ["group-member#GroupMember", "party#Party"],
  ServiceDiscovery: [
    "service-discovery#ServiceDiscovery",
    "discovery/registration#Registration",
    "dubbo-registry#DubboRegistry",
  ],
  "PersistentNode and PersistentTtlNode": [
    "persistent-node#PersistentNode",
    "persistent-ttl-node#PersistentTtlNode",
  ],
  PartitionWorker: ["partitions/partition-worker#PartitionWorker"],
  ScheduledJob: ["scheduling/scheduled-job#ScheduledJob", "scheduling/cron-coordinator#CronCoordinator"],
  SetPartitioner: ["set-partitioner#SetPartitioner"],
  "Queue and PriorityQueue": ["queue#Queue", "queue#PriorityQueue"],
  LockingQueue: ["locking-queue#LockingQueue", "taken-item#TakenItem"],
  WorkerQueue: ["worker-queue#WorkerQueue", "queue-worker#QueueWorker"],
  "Live configuration": ["live-config#LiveConfig"],
  Caches: ["node-cache#NodeCache", "children-cache#ChildrenCache", "tree-cache#TreeCache"],
  SharedValue: ["shared-value#SharedValue"],
  "Counter and AtomicLong": ["counter#Counter", "atomic-long#AtomicLong"],
  "Unique IDs": ["unique-ids#UniqueIds", "unique-ids#WorkerIds"],
};
