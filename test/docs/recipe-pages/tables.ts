import type { Fields, Options } from "../../../src/base/arguments/index.ts";
import { ATOMIC_LONG } from "../../../src/recipes/atomic-long.ts";
import { BARRIER_CLOSE } from "../../../src/recipes/barrier.ts";
import { COUNTER } from "../../../src/recipes/counter.ts";
import { DOUBLE_BARRIER } from "../../../src/recipes/double-barrier.ts";
import { GROUP_MEMBER } from "../../../src/recipes/group-member.ts";
import { WAIT } from "../../../src/recipes/internal/deadline.ts";
import { PUT, TAKE } from "../../../src/recipes/internal/item-store.ts";
import { ERRORS } from "../../../src/recipes/internal/report.ts";
import { LEADER_LATCH } from "../../../src/recipes/leader-latch.ts";
import { LEADER_SELECTOR, LEADER_SELECTOR_RUN } from "../../../src/recipes/leader-selector.ts";
import { LEASE, MULTI_LEASE } from "../../../src/recipes/lease.ts";
import { ACQUIRE, LOCK } from "../../../src/recipes/lock.ts";
import { LOCKING_QUEUE_PUT } from "../../../src/recipes/locking-queue.ts";
import { MEMBER_QUEUE, MEMBER_QUEUE_JOIN } from "../../../src/recipes/member-queue.ts";
import { PARTY } from "../../../src/recipes/party.ts";
import { PERSISTENT_NODE } from "../../../src/recipes/persistent-node.ts";
import { PERSISTENT_TTL_NODE } from "../../../src/recipes/persistent-ttl-node.ts";
import { PRIORITY_QUEUE, QUEUE } from "../../../src/recipes/queue.ts";
import { SEMAPHORE } from "../../../src/recipes/semaphore.ts";
import { SERVICE } from "../../../src/recipes/service-discovery.ts";
import { SET_PARTITIONER } from "../../../src/recipes/set-partitioner.ts";
import { TREE_CACHE } from "../../../src/recipes/tree-cache.ts";
import { UNIQUE_IDS, WORKER_IDS } from "../../../src/recipes/unique-ids.ts";

/** The calls that take the options, the file in src/recipes that defines them, and the constant's name. */
export type Table = readonly [calls: string, file: string, name: string, description: Options<Fields>];

const LOCK_TABLE: Table = ["new Lock(client, path, options)", "lock", "LOCK", LOCK];

/** The tables of each page of docs/recipes. Unlisted calls take only `signal` and `deadlineMs`, or no options. */
export const TABLES: Readonly<Record<string, readonly Table[]>> = {
  README: [["", "internal/deadline", "WAIT", WAIT]],
  barrier: [["close(options)", "barrier", "BARRIER_CLOSE", BARRIER_CLOSE]],
  caches: [["new TreeCache(client, path, options)", "tree-cache", "TREE_CACHE", TREE_CACHE]],
  counter: [
    ["new Counter(client, path, options)", "counter", "COUNTER", COUNTER],
    ["new AtomicLong(client, path, options)", "atomic-long", "ATOMIC_LONG", ATOMIC_LONG],
  ],
  "double-barrier": [
    ["new DoubleBarrier(client, path, options)", "double-barrier", "DOUBLE_BARRIER", DOUBLE_BARRIER],
  ],
  "group-membership": [
    ["new GroupMember(client, path, id, options)", "group-member", "GROUP_MEMBER", GROUP_MEMBER],
    ["new Party(client, path, options)", "party", "PARTY", PARTY],
  ],
  "leader-latch": [["new LeaderLatch(client, path, options)", "leader-latch", "LEADER_LATCH", LEADER_LATCH]],
  "leader-selector": [
    ["new LeaderSelector(client, path, options)", "leader-selector", "LEADER_SELECTOR", LEADER_SELECTOR],
    ["run(lead, options)", "leader-selector", "LEADER_SELECTOR_RUN", LEADER_SELECTOR_RUN],
  ],
  lease: [
    ["new Lease(client, path, options)", "lease", "LEASE", LEASE],
    ["new MultiLease(client, path, options)", "lease", "MULTI_LEASE", MULTI_LEASE],
  ],
  lock: [LOCK_TABLE, ["acquire(options), run(work, options)", "lock", "ACQUIRE", ACQUIRE]],
  "locking-queue": [["put(data, options)", "locking-queue", "LOCKING_QUEUE_PUT", LOCKING_QUEUE_PUT]],
  "member-queue": [
    ["new MemberQueue(client, path, options)", "member-queue", "MEMBER_QUEUE", MEMBER_QUEUE],
    ["join(options)", "member-queue", "MEMBER_QUEUE_JOIN", MEMBER_QUEUE_JOIN],
  ],
  "multi-lock": [["new MultiLock(client, paths, options)", "lock", "LOCK", LOCK]],
  "persistent-node": [
    ["new PersistentNode(client, path, options)", "persistent-node", "PERSISTENT_NODE", PERSISTENT_NODE],
    [
      "new PersistentTtlNode(client, path, options)",
      "persistent-ttl-node",
      "PERSISTENT_TTL_NODE",
      PERSISTENT_TTL_NODE,
    ],
  ],
  queue: [
    ["new Queue(client, path, options)", "queue", "QUEUE", QUEUE],
    ["new PriorityQueue(client, path, options)", "queue", "PRIORITY_QUEUE", PRIORITY_QUEUE],
    ["put(data, options)", "internal/item-store", "PUT", PUT],
    ["take(options), poll(options)", "internal/item-store", "TAKE", TAKE],
  ],
  "read-write-lock": [["new ReadWriteLock(client, path, options)", "lock", "LOCK", LOCK]],
  semaphore: [["new Semaphore(client, path, options)", "semaphore", "SEMAPHORE", SEMAPHORE]],
  "service-discovery": [
    ["new ServiceDiscovery(client, path, options)", "internal/report", "ERRORS", ERRORS],
    ["register(service)", "service-discovery", "SERVICE", SERVICE],
  ],
  "set-partitioner": [
    ["new SetPartitioner(client, path, options)", "set-partitioner", "SET_PARTITIONER", SET_PARTITIONER],
  ],
  "shared-value": [["watch(listener, options)", "internal/report", "ERRORS", ERRORS]],
  "two-phase-commit": [],
  "unique-ids": [
    ["new UniqueIds(client, path, options)", "unique-ids", "UNIQUE_IDS", UNIQUE_IDS],
    ["new WorkerIds(client, path, options)", "unique-ids", "WORKER_IDS", WORKER_IDS],
  ],
};
