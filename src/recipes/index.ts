/**
 * `menagerie/recipes`: locks, elections, queues and other coordination tools built on znodes. If Curator or kazoo has
 * the same recipe, its znode layout is used, so Java, Python and Node processes can interoperate. See docs/reference/recipes/.
 */

export { Barrier, type BarrierCloseOptions } from "./barriers/barrier.ts";
export { DoubleBarrier, type DoubleBarrierOptions } from "./barriers/double-barrier.ts";
export {
  MemberQueue,
  type MemberQueueJoinOptions,
  type MemberQueueOptions,
} from "./barriers/member-queue.ts";
export type { CachedNode, CacheEvent, NodeOf, TypedNode } from "./caches/cached-node.ts";
export { ChildrenCache } from "./caches/children-cache.ts";
export { type ConfigSource, LiveConfig, type LiveConfigOptions, liveConfig } from "./caches/live-config.ts";
export { NodeCache } from "./caches/node-cache.ts";
export { TreeCache, type TreeCacheOptions } from "./caches/tree-cache.ts";
export { type DubboCategory, DubboRegistry } from "./discovery/dubbo-registry.ts";
export { Registration } from "./discovery/registration.ts";
export type { ServiceEvent } from "./discovery/registry.ts";
export {
  type PickOptions,
  type RegisterOptions,
  ServiceDiscovery,
  type ServiceDiscoveryOptions,
} from "./discovery/service-discovery.ts";
export {
  formatInstance,
  parseInstance,
  type ServiceChanges,
  type ServiceDescription,
  type ServiceInstance,
  type ServiceType,
  type UriSpec,
} from "./discovery/service-instance.ts";
export { type LeaderEvent, LeaderLatch, type LeaderLatchOptions } from "./elections/leader-latch.ts";
export {
  LeaderSelector,
  type LeaderSelectorOptions,
  type LeaderSelectorRunOptions,
} from "./elections/leader-selector.ts";
export { Hold, type HoldOptions } from "./holds/hold.ts";
export { type LossReason, LostError } from "./holds/lost-error.ts";
export { Lease, type LeaseOptions, MultiLease, type MultiLeaseOptions } from "./locks/lease.ts";
export { type AcquireOptions, Lock, type LockOptions } from "./locks/lock.ts";
export { MultiHold, MultiLock } from "./locks/multi-lock.ts";
export { ReadWriteLock } from "./locks/read-write-lock.ts";
export { Semaphore, type SemaphoreOptions } from "./locks/semaphore.ts";
export { GroupMember, type GroupMemberOptions } from "./membership/group-member.ts";
export { Party, type PartyOptions } from "./membership/party.ts";
export { PersistentNode, type PersistentNodeOptions } from "./membership/persistent-node.ts";
export { PersistentTtlNode, type PersistentTtlNodeOptions } from "./membership/persistent-ttl-node.ts";
export { PartitionError, type PartitionProblem } from "./partitions/partition-error.ts";
export type { PartitionHandler } from "./partitions/partition-runner.ts";
export { PartitionWorker, type PartitionWorkerOptions } from "./partitions/partition-worker.ts";
export {
  type Partition,
  type PartitionRule,
  partition,
  SetPartitioner,
  type SetPartitionerOptions,
} from "./partitions/set-partitioner.ts";
export type { CancelResult } from "./queues/cancel-job.ts";
export type { DeadLetter } from "./queues/dead-letters.ts";
export type { PutOptions, TakeOptions } from "./queues/item-store.ts";
export type { Item } from "./queues/item-values.ts";
export { JobError, type JobErrorCode } from "./queues/job-error.ts";
export type { EndedJob, FoundJob, JobPage, StoredJob } from "./queues/job-lookup.ts";
export {
  LockingQueue,
  type LockingQueueOptions,
  type LockingQueuePutOptions,
} from "./queues/locking-queue.ts";
export { PriorityQueue, type PriorityQueueOptions, Queue, type QueueOptions } from "./queues/queue.ts";
export type { QueueLayoutName } from "./queues/queue-layout.ts";
export {
  type Job,
  type JobHandler,
  QueueWorker,
  type WorkerEvent,
  type WorkOptions,
} from "./queues/queue-worker.ts";
export { TakenItem } from "./queues/taken-item.ts";
export { UnrecoverableError } from "./queues/unrecoverable-error.ts";
export {
  WorkerQueue,
  type WorkerQueueJobsOptions,
  type WorkerQueuePauseOptions,
  type WorkerQueuePutOptions,
} from "./queues/worker-queue.ts";
export { type CronContext, CronCoordinator } from "./scheduling/cron-coordinator.ts";
export type { JobRun, RunOutcome, SkipReason } from "./scheduling/job-store.ts";
export { MissedRunError } from "./scheduling/missed-run-error.ts";
export type { CronTask } from "./scheduling/random-delay.ts";
export { type RunResult, ScheduledJob, type ScheduledJobOptions } from "./scheduling/scheduled-job.ts";
export type { Layout } from "./shared/argument-schemas.ts";
export { bigintJsonCodec, jsonCodec, textCodec, type ValueCodec } from "./shared/codecs.ts";
export type { WaitOptions } from "./shared/deadline.ts";
export type { ErrorListener, ErrorOptions, ReportOptions, WarningListener } from "./shared/report.ts";
export type { ValueOptions } from "./shared/value-format.ts";
export { TwoPhaseCommit, type Vote } from "./transactions/two-phase-commit.ts";
export { AtomicLong, type AtomicLongOptions } from "./values/atomic-long.ts";
export { type Counted, Counter, type CounterOptions } from "./values/counter.ts";
export { type Change, SharedValue, type Versioned } from "./values/shared-value.ts";
export {
  UniqueIds,
  type UniqueIdsOptions,
  uniqueName,
  WorkerIds,
  type WorkerIdsOptions,
} from "./values/unique-ids.ts";
