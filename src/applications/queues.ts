import { isUtf8 } from "node:buffer";
import { isWithin } from "../actions/inspect.ts";
import { ageText } from "../base/age-text.ts";
import { bufferOf } from "../base/decode-text.ts";
import { wallMs } from "../base/real-time.ts";
import { textStart } from "../base/shortened.ts";
import { scannedStat } from "../protocol/children-scan.ts";
import { childOf, pathAndAncestors } from "../protocol/path.ts";
import { attemptStateOf } from "../recipes/queues/interruptions.ts";
import {
  curatorPriorityQueue,
  curatorQueue,
  kazooQueue,
  zookeeperQueue,
} from "../recipes/queues/queue-layout.ts";
import { pauseOf } from "../recipes/queues/queue-pause.ts";
import { DEAD_LETTER_ID, DELAYED_NAME, QUEUE_ZNODES } from "../recipes/queues/worker-layout.ts";
import { APPLICATION_LIMITS } from "./limits.ts";
import { removalsOf, stallCheck } from "./queue-stalls.ts";
import { hasAny, type Recognised, type Recogniser } from "./recogniser.ts";
import {
  type CoveringQuota,
  type ItemParent,
  type Place,
  previewable,
  type Source,
  type Znode,
} from "./source.ts";
import { thresholdMs } from "./thresholds.ts";
import type { Application, QueueApplication, QueuedJob, QueuePause } from "./types.ts";
import { amount, pauseText } from "./wording.ts";

const PARTS: readonly string[] = Object.values(QUEUE_ZNODES);
/** Many other applications have a znode named `keys`, and a queue never has only that. */
const TELLING_PARTS: readonly string[] = PARTS.filter((name) => name !== QUEUE_ZNODES.keys);
const LAYOUTS = [kazooQueue, zookeeperQueue, curatorQueue, curatorPriorityQueue];
const PREVIEW_CHARS = 200;
/** A running job is a warning from this many failed attempts, because a single one is common in a healthy queue. */
const FAILURES_MIN = 2;

type Parts = ReadonlyMap<string, Znode | undefined>;

const HOUR_MS = 3_600_000;

/** The parents of items and of their locks. A queue has a second such pair for its delayed jobs. */
interface Lane {
  readonly items: Znode | undefined;
  readonly locks: Znode | undefined;
  readonly isDelayed: boolean;
}

interface LaneContent {
  /** The locked jobs, and the first of the others. */
  readonly jobs: readonly (Omit<QueuedJob, "preview" | "isStuck"> & { readonly znode: Znode })[];
  readonly total: number;
  readonly notDue: number;
  /** Whether it has entries, but none with the name of a job. */
  readonly isForeign: boolean;
  /** The zxid that has created its newest lock, or 0. */
  readonly takenZxid: number;
}

/** What only a worker queue has. */
interface WorkerState {
  readonly deadLetters: number;
  readonly paused: QueuePause | null;
  /** Whether a job has been taken since the pause, as by a `LockingQueue`. */
  readonly isPauseIgnored: boolean;
  /** The full quotas that cover its znodes, and the one among them that keeps workers from locking a job. */
  readonly quotas: readonly CoveringQuota[];
  readonly lockQuota: CoveringQuota | undefined;
}

interface AgeLimits {
  readonly waitingMs: number;
  readonly takenMs: number;
}

const isItem = (name: string): boolean => LAYOUTS.some((layout) => layout.isItem(name));
const dueTimeOf = (name: string): number => Number(DELAYED_NAME.exec(name)?.[2] ?? 0);
const sequenceOf = (name: string): number => Number(name.slice(-10));

/** `Queue` and `PriorityQueue`, whose items are the children of their path. An empty one cannot be recognised. */
export const plainQueue: Recogniser = async (source, { znode, children, isFirst }, thresholds) => {
  // A path below a locking queue has the same names.
  const isPart = znode.name === QUEUE_ZNODES.items || znode.name === QUEUE_ZNODES.locks;
  const items = isFirst && !isPart ? children.filter(({ name }) => isItem(name)) : [];
  if (items.length === 0) return undefined;
  const names = items.slice(0, APPLICATION_LIMITS.sampledJobsMax).map(({ name }) => name);
  const parent = { znode, names, areLocks: items.every(({ kind }) => kind === "ephemeral") };
  source.itemParents.push(parent);
  if (parent.areLocks) return undefined;
  const takenMs = thresholdMs(thresholds, "taken", znode.path);
  // Taking an item deletes it, so a consumer may still be working on the last one that was removed.
  const waitingMs = Math.max(
    thresholdMs(thresholds, "waiting", znode.path),
    removalsOf(znode) > 0 ? takenMs : 0,
  );
  const read = async (locks?: Znode): Promise<Recognised> => {
    const lanes = [{ items: znode, locks, isDelayed: false }];
    const contents = await readLanes(source, lanes, "sample");
    return describe(source, znode.path, lanes, contents, undefined, { waitingMs, takenMs });
  };
  const { recheck, ...queue } = await read();
  const own = items.length === children.length ? "all" : [];
  if (recheck === undefined || (await hasActiveReplica(source, znode))) return { ...queue, own };
  // By the second reading, the search has met the locks, wherever they are.
  const readAgain = async (): Promise<Application> => {
    const locks = lockPathOf(parent, source.itemParents);
    return locks === undefined ? recheck.read() : (await read(locks)).application;
  };
  return { ...queue, own, recheck: { ...recheck, read: readAgain } };
};

/** Curator does not record a queue's `lockPath`. Locks belong to the nearest queue with an item of their name. */
function lockPathOf(queue: ItemParent, all: readonly ItemParent[]): Znode | undefined {
  const nearest = (to: ItemParent): ItemParent[] => {
    const matching = all.filter(
      ({ areLocks, names }) => areLocks !== to.areLocks && names.some((name) => to.names.includes(name)),
    );
    const below = (path: string): ItemParent[] => matching.filter(({ znode }) => isWithin(znode.path, path));
    return (
      pathAndAncestors(to.znode.path)
        .map(below)
        .find(({ length }) => length > 0) ?? []
    );
  };
  const [locks] = nearest(queue);
  return locks !== undefined && nearest(locks).includes(queue) ? locks.znode : undefined;
}

/** ClickHouse keeps an entry in a replica's queue while it works on it, and a merge can take hours. */
async function hasActiveReplica(source: Source, { path }: Znode): Promise<boolean> {
  const replica = /^(.*\/replicas\/[^/]+)\/queue$/.exec(path)?.[1];
  return replica !== undefined && (await source.znode(`${replica}/is_active`)) !== undefined;
}

/** `WorkerQueue` and `LockingQueue`. */
export const lockingQueue: Recogniser = async (source, place, thresholds) => {
  if (!hasAny(place, TELLING_PARTS)) return undefined;
  const parts = await source.parts(place, PARTS);
  const lanes = [laneOf(parts, false)];
  const delayed = parts.get(QUEUE_ZNODES.delayed);
  const inner = delayed?.children ? await source.parts(await source.firstPlace(delayed), PARTS) : undefined;
  const isOtherQueue = inner !== undefined && (await isWholeQueue(source, inner, parts));
  if (inner !== undefined && !isOtherQueue) lanes.push(laneOf(inner, true));
  const contents = await readLanes(source, lanes, "sample");
  const deadLetters = await countDeadLetters(source, parts.get(QUEUE_ZNODES.dead));
  const isEmpty = deadLetters === 0 && contents.every(({ total }) => total === 0);
  const ownLanes = lanes.filter((_, at) => !contents[at]!.isForeign);
  if (isEmpty && !hasQueueLayout(place, ownLanes)) return undefined;
  const own = PARTS.filter((name) => !isOtherQueue || name !== QUEUE_ZNODES.delayed);
  const locks = parts.get(QUEUE_ZNODES.locks);
  const stored = locks?.bytes ? await source.stored(locks) : undefined;
  const paused = pauseOf(stored) ?? null;
  const isPauseIgnored =
    paused !== null && contents.some(({ takenZxid }) => takenZxid > scannedStat(stored!.stat).mzxid);
  const { path } = place.znode;
  const limits = {
    waitingMs: thresholdMs(thresholds, "waiting", path),
    takenMs: thresholdMs(thresholds, "taken", path),
  };
  const quotas = await readQuotas(source, path, lanes, contents);
  const worker = { deadLetters, paused, isPauseIgnored, ...quotas };
  return { ...describe(source, path, lanes, contents, worker, limits), own };
};

async function readQuotas(
  source: Source,
  path: string,
  lanes: readonly Lane[],
  contents: readonly LaneContent[],
): Promise<Pick<WorkerState, "quotas" | "lockQuota">> {
  const { items, locks, delayed, dead, keys } = QUEUE_ZNODES;
  const filled = lanes.flatMap(({ isDelayed }, at) => {
    const { total, jobs } = contents[at]!;
    const jobBytes = jobs.reduce((most, { znode }) => Math.max(most, znode.bytes), 0);
    return total === 0 ? [] : { lane: isDelayed ? childOf(path, delayed) : path, jobBytes };
  });
  if (filled.length === 0) return { quotas: [], lockQuota: undefined };
  const stores = new Map(filled.map(({ lane, jobBytes }) => [childOf(lane, items), jobBytes]));
  stores.set(childOf(path, dead), Math.max(...stores.values()));
  const full = await source.fullQuotas(
    [...filled.map(({ lane }) => childOf(lane, locks)), ...stores.keys(), childOf(path, keys)],
    stores,
  );
  const found = full.filter((quota) => quota !== undefined);
  return {
    quotas: found.filter((quota) => quota === found.find((other) => other.path === quota.path)),
    lockQuota: full.slice(0, filled.length).find((quota) => quota !== undefined),
  };
}

/** Tells a queue that is named `delayed` from its parent's lane of that name, which has only jobs with due times. */
async function isWholeQueue(source: Source, inner: Parts, outer: Parts): Promise<boolean> {
  if (inner.has(QUEUE_ZNODES.dead)) return true;
  if (outer.has(QUEUE_ZNODES.items)) return false;
  if (inner.has(QUEUE_ZNODES.delayed)) return true;
  const names = (await source.names(inner.get(QUEUE_ZNODES.items), 1)) ?? [];
  return names.some(isItem) && !names.some((name) => DELAYED_NAME.test(name));
}

function laneOf(parts: Parts, isDelayed: boolean): Lane {
  return { items: parts.get(QUEUE_ZNODES.items), locks: parts.get(QUEUE_ZNODES.locks), isDelayed };
}

/**
 * Whether a znode without jobs is a queue. Once a consumer has created `taken`, the number of entries does not matter,
 * because the jobs that it counts may have been finished before they were listed.
 */
function hasQueueLayout({ children }: Place, lanes: readonly Lane[]): boolean {
  const hasOnlyParts = children.every(({ name }) => PARTS.includes(name));
  return lanes.some(
    ({ items, locks }) =>
      items !== undefined && (locks !== undefined || (items.children === 0 && hasOnlyParts)),
  );
}

async function countDeadLetters(source: Source, dead: Znode | undefined): Promise<number> {
  const names = await source.names(dead, APPLICATION_LIMITS.sampledJobsMax);
  return names === undefined ? dead!.children : countOf(dead, names, (name) => DEAD_LETTER_ID.test(name));
}

/** Counts the matching children. If the listing has stopped early, the rest are taken to match. */
function countOf(
  parent: Znode | undefined,
  names: readonly string[],
  matches: (name: string) => boolean,
): number {
  const matching = names.filter(matches).length;
  const isPartial = names.length >= APPLICATION_LIMITS.sampledJobsMax;
  return isPartial && matching > 0 ? matching + Math.max(0, parent!.children - names.length) : matching;
}

function readLanes(
  source: Source,
  lanes: readonly Lane[],
  extent: "sample" | "table",
): Promise<LaneContent[]> {
  const { sampledJobsMax, rowsMax } = APPLICATION_LIMITS;
  return Promise.all(
    lanes.map((lane) => readLane(source, lane, extent === "sample" ? sampledJobsMax : rowsMax)),
  );
}

async function readLane(source: Source, lane: Lane, unlockedMax: number): Promise<LaneContent> {
  const nowMs = wallMs();
  const lockNames = new Set(await source.names(lane.locks));
  // The age of a delayed job says nothing about its due time, so all their names are needed.
  const listed = await source.names(lane.items, lane.isDelayed ? undefined : lockNames.size + unlockedMax);
  if (listed === undefined)
    return { jobs: [], total: lane.items!.children, notDue: 0, isForeign: false, takenZxid: 0 };
  const matches = (name: string): boolean => (lane.isDelayed ? DELAYED_NAME.test(name) : isItem(name));
  const orderOf = lane.isDelayed ? dueTimeOf : sequenceOf;
  const unlocked = listed
    .filter((name) => matches(name) && !lockNames.has(name))
    .map((name) => ({ name, order: orderOf(name) }))
    .sort((a, b) => a.order - b.order);
  const locked = [...lockNames].filter(matches);
  const names = [...locked, ...unlocked.slice(0, unlockedMax).map(({ name }) => name)];
  const locks = await source.stats(lane.locks, locked);
  const items = await source.stats(lane.items, names);
  // A job that was taken after the locks were read looks interrupted. By now it has a lock, or its attempt has ended.
  const doubtful = [...items.values()]
    .filter((item) => attemptStateOf(item, locks.get(item.name)) === "interrupted")
    .map(({ name }) => name);
  for (const [name, lock] of await source.stats(lane.locks, doubtful)) locks.set(name, lock);
  for (const name of doubtful) items.delete(name);
  for (const [name, item] of await source.stats(lane.items, doubtful)) items.set(name, item);
  const jobs = names.flatMap((name) => {
    const znode = items.get(name);
    if (znode === undefined) return [];
    const lock = locks.get(name);
    const dueMs = lane.isDelayed ? dueTimeOf(name) : null;
    const state = attemptStateOf(znode, lock) ?? ((dueMs ?? 0) > nowMs ? "delayed" : "waiting");
    const { path, version: attempts, ctime: addedAtMs } = znode;
    const [lockedAtMs, session] = [lock?.ctime ?? null, lock?.owner ?? null];
    return { znode, path, state, attempts, addedAtMs, dueMs, lockedAtMs, session } as const;
  });
  return {
    jobs,
    total: countOf(lane.items, listed, matches) - (names.length - jobs.length),
    notDue: lane.isDelayed ? unlocked.filter(({ order }) => order > nowMs).length : 0,
    isForeign: listed.length > 0 && !listed.some(matches),
    takenZxid: [...locks.values()].reduce((newest, { czxid }) => Math.max(newest, czxid), 0),
  };
}

function describe(
  source: Source,
  path: string,
  lanes: readonly Lane[],
  contents: readonly LaneContent[],
  worker: WorkerState | undefined,
  { waitingMs, takenMs }: AgeLimits,
): Recognised {
  const { deadLetters = 0, paused = null, quotas = [], lockQuota } = worker ?? {};
  const jobs = contents.flatMap((content) => content.jobs);
  const sum = (field: "total" | "notDue"): number => contents.reduce((all, each) => all + each[field], 0);
  const taken = jobs.filter(({ state }) => state === "taken");
  const waiting = jobs.filter(({ state }) => state !== "taken" && state !== "delayed");
  const retrying = waiting.filter(({ state }) => state !== "waiting").length;
  const failing = taken.filter(({ znode }) => Math.min(znode.version, znode.aversion) >= FAILURES_MIN).length;
  const oldestTakenSinceMs = earliest(taken.flatMap(({ lockedAtMs }) => lockedAtMs ?? []));
  const dueSince = (some: typeof jobs): number | null =>
    earliest(some.map((job) => job.dueMs ?? job.addedAtMs));
  const warnings = quotas.map(({ text, isEnforced }) =>
    isEnforced ? text : `${text}, which matters only if the servers enforce quotas`,
  );
  const ignored = worker?.isPauseIgnored
    ? ", but a consumer has taken a job since. Only a WorkerQueue obeys a pause"
    : "";
  if (paused !== null) warnings.unshift(`Paused ${pauseText(paused, wallMs())}${ignored}`);
  if (oldestTakenSinceMs !== null && wallMs() - oldestTakenSinceMs >= takenMs)
    warnings.push(`A job has not finished after ${ageText(wallMs() - oldestTakenSinceMs)}`);
  const aheadMs =
    Math.max(oldestTakenSinceMs ?? 0, earliest(waiting.map((job) => job.addedAtMs)) ?? 0) - wallMs();
  // Such a date would hide for that long that a job hangs, or that no worker takes any.
  if (aheadMs >= HOUR_MS)
    warnings.push(`A job is dated ${ageText(aheadMs)} ahead, so a clock is or was wrong`);
  if (retrying > 0) warnings.push(`${amount(retrying, "job")} waiting for a retry`);
  if (failing > 0) warnings.push(`${amount(failing, "job")} running again after repeated failures`);
  const application: QueueApplication = {
    kind: "queue",
    path,
    problems: deadLetters > 0 ? [{ code: "dead-letters", message: amount(deadLetters, "dead letter") }] : [],
    warnings,
    isComplete: !source.hasGaps,
    isPausable: worker !== undefined,
    paused,
    taken: taken.length,
    waiting: Math.max(waiting.length, sum("total") - sum("notDue") - taken.length),
    retrying,
    delayed: sum("notDue"),
    deadLetters,
    oldestWaitingSinceMs: dueSince(waiting),
    oldestTakenSinceMs,
  };
  return {
    own: [],
    application,
    rows: async () => ({ jobs: await readJobs(source, lanes, takenMs) }),
    recheck: stallCheck(source, application, {
      sinceMs: dueSince(waiting.filter(({ lockedAtMs }) => lockedAtMs === null)),
      limitMs: waitingMs,
      lockQuota,
      items: lanes.flatMap(({ items }) => items ?? []),
      locks: lanes.flatMap(({ locks }) => locks ?? []),
    }),
  };
}

function earliest(timesMs: readonly number[]): number | null {
  return timesMs.length === 0 ? null : timesMs.reduce((a, b) => Math.min(a, b));
}

async function readJobs(source: Source, lanes: readonly Lane[], takenMs: number): Promise<QueuedJob[]> {
  const jobs = (await readLanes(source, lanes, "table"))
    .flatMap((content) => content.jobs)
    .slice(0, APPLICATION_LIMITS.rowsMax);
  const data = await source.data(previewable(jobs.map(({ znode }) => znode)));
  return jobs.map(({ znode: _, ...job }) => {
    const bytes = data.get(job.path);
    const isText = bytes !== undefined && isUtf8(bytes);
    const isStuck = job.state === "taken" && wallMs() - job.lockedAtMs! >= takenMs;
    return {
      ...job,
      isStuck,
      preview: isText
        ? textStart(bufferOf(bytes).toString("utf8", 0, 4 * PREVIEW_CHARS), PREVIEW_CHARS)
        : null,
    };
  });
}
