import {
  BACKGROUND_WORK,
  type BackgroundWork,
  type MemoryClaim,
  MemoryShortageError,
  type WorkingMemory,
} from "../../base/working-memory.ts";
import type { MemoryMeter, MemoryUsage } from "./memory-meter.ts";

const MIB = 1024 * 1024;

/** A level of memory use, as shares of the process's memory and of its heap. */
interface Level {
  readonly share: number;
  readonly heapShare: number;
}
/**
 * Above this level, background work is stopped. The remaining memory is for bursts of client traffic and replication.
 */
export const WORK_LEVEL: Level = { share: 0.85, heapShare: 0.75 };
/** Above this, the process is about to be killed, so even clients have to give up memory. */
export const CRITICAL_LEVEL: Level = { share: 0.92, heapShare: 0.85 };
/**
 * Above this level, garbage is collected even if no background work is running. When a follower receives a snapshot,
 * its old tree is garbage while the new one grows quickly, so a collection at the critical level would come too late.
 */
const COLLECTION_LEVEL: Level = { share: WORK_LEVEL.share, heapShare: CRITICAL_LEVEL.heapShare };

/** Each kind of work may always have this much, so that small queries and backups do not fail in a full process. */
const SMALL_CLAIM_BYTES = 4 * MIB;
/** The process is measured again after this much announced growth. */
const UNMEASURED_BYTES_MAX = MIB;
/**
 * The young generation is collected after this many bytes have passed through short-lived buffers. V8 would let up to
 * 128 MiB of them pile up, depending on its version.
 */
const STREAMED_BYTES_MAX = 2 * MIB;
/** Clients that hold less than this share of the memory or heap are not the cause of a shortage, and are left alone. */
const CLIENT_SHARE_MIN = 1 / 16;
/** Garbage is collected again after growth by this share of the memory or heap, or after this time. */
const GARBAGE_SHARE = 1 / 64;
const COLLECTION_AGE_MS_MAX = 5_000;

/** Memory that clients hold, and that can be taken from them as a last resort. */
export interface ClientMemory {
  readonly isOnHeap: boolean;
  bytes(): number;
  /** Frees at least `bytes`, and logs `reason`. */
  shed(bytes: number, reason: string): void;
}

/** The memory that one piece of background work has announced. `error` is set once that work has been stopped. */
interface Claim {
  readonly work: BackgroundWork;
  readonly evicted: ((error: MemoryShortageError) => void) | undefined;
  bytes: number;
  error?: MemoryShortageError;
}

/**
 * Keeps a process within its memory (docs/internals/memory-limit.md#one-budget-for-the-process). It measures the
 * process instead of adding up estimates, so the tree, sessions, watches, buffers and fragmentation all count, and so
 * do the kernel's socket buffers.
 *
 * In a shortage it first collects garbage, then stops background work, and only then takes memory from clients. It
 * never takes any from the tree or from replication.
 *
 * *Background work* is what `BACKGROUND_WORK` lists, such as backups and history queries. A client's *backlog* is its
 * unread replies and incomplete requests. The `ProcessBudget` of each server in the process calls {@link check}.
 */
export class MemoryArbiter implements WorkingMemory {
  /** The kinds of memory that clients hold, in the order in which a shortage takes from them. */
  readonly clients = new Set<ClientMemory>();
  isShort = false;
  #limit: MemoryUsage;
  #meter: MemoryMeter;
  /**
   * The kernel's socket buffers at the last measurement. They are not in `#live`, because no collection changes them.
   */
  #socketBytes = 0;
  readonly #claims = new Set<Claim>();
  /** By how much background work has grown since it last caused a measurement. */
  #unmeasuredBytes = 0;
  /** By how much the clients' backlogs have grown since they last caused a check. */
  #backlogGrowthBytes = 0;
  #streamedBytes = 0;
  /** The lowest usage since the last collection. Undefined if work has ended since, which leaves garbage. */
  #live: MemoryUsage | undefined;
  #collectedMs = 0;
  #isCritical = false;

  constructor(limit: MemoryUsage, meter: MemoryMeter) {
    this.#limit = limit;
    this.#meter = meter;
  }

  /** Follows a change of the process's memory. V8 cannot change the limit of its heap. */
  resize(bytes: number, meter: MemoryMeter): void {
    this.#limit = { ...this.#limit, bytes };
    this.#meter = meter;
    this.#live = undefined;
  }

  freeBytes(): number {
    const usedBytes = this.#measure(WORK_LEVEL).bytes + this.#socketBytes;
    return Math.max(0, Math.floor(this.#limit.bytes * WORK_LEVEL.share - usedBytes));
  }

  claim(work: BackgroundWork, evicted?: (error: MemoryShortageError) => void): MemoryClaim {
    const claim: Claim = { work, evicted, bytes: 0 };
    this.#claims.add(claim);
    return { grow: (bytes) => this.#grow(claim, bytes), release: () => this.#release(claim) };
  }

  streamed(bytes: number): void {
    this.#streamedBytes += bytes;
    if (this.#streamedBytes < STREAMED_BYTES_MAX) return;
    this.#streamedBytes = 0;
    this.#meter.collectYoung();
  }

  /**
   * Notes that the clients' backlogs have grown by `bytes`, and checks after every few MiB, because a burst can exceed
   * the limit before the next regular {@link check}. This is called during a turn of the server, so that check takes
   * only backlogs from clients, and leaves their watches alone.
   */
  clientsGrew(bytes: number): void {
    this.#backlogGrowthBytes += bytes;
    if (this.#backlogGrowthBytes < 4 * UNMEASURED_BYTES_MAX) return;
    this.#backlogGrowthBytes = 0;
    this.check(false);
  }

  /**
   * Whether the process is about to run out of memory, and `bytes` are enough to be a cause ({@link CLIENT_SHARE_MIN}).
   */
  isCriticalWith(bytes: number): boolean {
    return this.#isCritical && bytes > this.#floorBytes(true);
  }

  /**
   * Measures the process, and resolves a shortage. It has to be called regularly.
   * @param shedsHeap whether clients may also lose memory that is on the heap, which is that of their watches
   * @returns by how much the process or its heap can grow before a check has anything to do
   */
  check(shedsHeap = true): number {
    const hasWork = [...this.#claims].some(({ bytes }) => bytes > SMALL_CLAIM_BYTES);
    const usage = this.#measure(hasWork ? WORK_LEVEL : COLLECTION_LEVEL);
    const freedBytes = this.#evict(this.#shortageOf(usage, WORK_LEVEL), BACKGROUND_WORK.length);
    this.isShort = this.#shortageOf(usage, COLLECTION_LEVEL) > freedBytes;
    this.#isCritical = this.#shortageOf(usage, CRITICAL_LEVEL) > freedBytes;
    if (this.#isCritical) this.#shedClients(usage, shedsHeap);
    return Math.max(0, -this.#shortageOf(usage, WORK_LEVEL));
  }

  /**
   * Adds to a claim. If the memory does not suffice, less important work is stopped first.
   * @throws MemoryShortageError if that frees too little, or if this work has been stopped
   */
  #grow(claim: Claim, bytes: number): void {
    if (claim.error !== undefined) throw claim.error;
    claim.bytes += bytes;
    this.#unmeasuredBytes += bytes;
    if (this.#unmeasuredBytes < UNMEASURED_BYTES_MAX || this.#bytesOf(claim.work) <= SMALL_CLAIM_BYTES)
      return;
    this.#unmeasuredBytes = 0;
    const shortage = this.#shortageOf(this.#measure(WORK_LEVEL, bytes, true), WORK_LEVEL, bytes);
    if (shortage <= 0 || this.#evict(shortage, BACKGROUND_WORK.indexOf(claim.work)) >= shortage) return;
    throw this.#end(claim, shortage);
  }

  #bytesOf(work: BackgroundWork): number {
    let bytes = 0;
    for (const claim of this.#claims) if (claim.work === work) bytes += claim.bytes;
    return bytes;
  }

  #release(claim: Claim): void {
    if (this.#claims.delete(claim) && claim.bytes > SMALL_CLAIM_BYTES) this.#live = undefined;
  }

  /**
   * Stops background work until `shortage` bytes are free, and returns how many it has freed. Only the kinds before the
   * index `belowRank` of `BACKGROUND_WORK` are stopped: the least important kind first, and its newest claim first.
   */
  #evict(shortage: number, belowRank: number): number {
    let freedBytes = 0;
    for (const work of BACKGROUND_WORK.slice(0, belowRank)) {
      for (const claim of [...this.#claims].reverse()) {
        if (freedBytes >= shortage) return freedBytes;
        if (claim.work !== work || claim.bytes <= SMALL_CLAIM_BYTES) continue;
        const error = this.#end(claim, shortage - freedBytes);
        freedBytes += claim.bytes;
        claim.evicted?.(error);
      }
    }
    return freedBytes;
  }

  #end(claim: Claim, shortage: number): MemoryShortageError {
    const needs = `The ${claim.work} needs at least ${mebibytes(claim.bytes)} of memory`;
    const spare = `the server can spare ${mebibytes(Math.max(0, claim.bytes - shortage), Math.floor)}`;
    claim.error = new MemoryShortageError(`${needs}, but ${spare} of its ${this.#limitText}`);
    this.#release(claim);
    return claim.error;
  }

  /**
   * Takes memory from clients until the usage is back at {@link WORK_LEVEL}, so that the next burst does not find the
   * process at its limit. If only the heap is short, backlogs are spared, because they are not on the heap.
   */
  #shedClients(usage: MemoryUsage, shedsHeap: boolean): void {
    const isHeapOnly = usage.bytes + this.#socketBytes <= this.#limit.bytes * CRITICAL_LEVEL.share;
    const reason = `the server has nearly used up its ${this.#limitText}`;
    let shortage = this.#shortageOf(usage, WORK_LEVEL);
    for (const clients of this.clients) {
      const bytes = Math.min(shortage, clients.bytes() - this.#floorBytes(clients.isOnHeap));
      if (bytes <= 0 || (clients.isOnHeap ? !shedsHeap : isHeapOnly)) continue;
      shortage -= bytes;
      this.#live = undefined;
      clients.shed(bytes, reason);
    }
  }

  /**
   * Measures the process. If `addedBytes` more would exceed the level, garbage is collected first.
   * @param isRequest whether work is asking for more memory. Then, and at the critical level, garbage is also collected
   *   without any growth if the last collection is older than {@link COLLECTION_AGE_MS_MAX}.
   */
  #measure(level: Level, addedBytes = 0, isRequest = false): MemoryUsage {
    const usage = this.#meter.measure();
    this.#socketBytes = usage.socketBytes ?? 0;
    const live = this.#live;
    if (live !== undefined && usage.bytes < live.bytes) this.#live = usage;
    if (this.#shortageOf(usage, level, addedBytes) <= 0) return usage;
    const isStale =
      (isRequest || this.#isCritical) && this.#meter.nowMs() - this.#collectedMs > COLLECTION_AGE_MS_MAX;
    const hasGrown = (part: "bytes" | "heapBytes") =>
      usage[part] - live![part] > this.#limit[part] * GARBAGE_SHARE;
    // Little has been allocated since the last collection, so another is not worth its pause. That growth may be
    // garbage, and must not stop work or close a connection, so the earlier measurement is returned.
    if (live !== undefined && !isStale && !hasGrown("bytes") && !hasGrown("heapBytes")) return live;
    this.#meter.collect();
    this.#collectedMs = this.#meter.nowMs();
    this.#live = this.#meter.measure();
    return this.#live;
  }

  /** By how many bytes the process or its heap exceeds the level, whichever is more. It is negative below the level. */
  #shortageOf({ bytes, heapBytes }: MemoryUsage, { share, heapShare }: Level, addedBytes = 0): number {
    const limit = this.#limit;
    const usedBytes = bytes + this.#socketBytes + addedBytes;
    return Math.max(usedBytes - limit.bytes * share, heapBytes - limit.heapBytes * heapShare);
  }

  /** How much one kind of client memory may always keep ({@link CLIENT_SHARE_MIN}). */
  #floorBytes(isOnHeap: boolean): number {
    const { bytes, heapBytes } = this.#limit;
    return (isOnHeap ? Math.min(bytes, heapBytes) : bytes) * CLIENT_SHARE_MIN;
  }

  get #limitText(): string {
    const { bytes, heapBytes } = this.#limit;
    const isHeapShort = (this.#live?.heapBytes ?? 0) > heapBytes * WORK_LEVEL.heapShare;
    return isHeapShort ? `JavaScript heap of ${mebibytes(heapBytes)} (ZK_SERVER_HEAP)` : mebibytes(bytes);
  }
}

export function mebibytes(bytes: number, round: (value: number) => number = Math.ceil): string {
  return `${round(bytes / MIB)} MiB`;
}
