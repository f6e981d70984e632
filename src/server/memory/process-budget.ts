import { ifReadable } from "../../base/memory-limits.ts";
import type { Log } from "../../base/ports.ts";
import { clearTimeout, performance, setTimeout } from "../../base/real-time.ts";
import { footprintOf, type MemoryBudget, type TreeMemory } from "../../core/memory/memory-budget.ts";
import { BacklogBudget, defaultBacklogBytes } from "../../transport/client-port/backlog-budget.ts";
import { SocketBudget } from "../../transport/client-port/socket-budget.ts";
import { type ClientsContext, CONNECTION_BYTES, watchMemory } from "./client-memory.ts";
import { oldGenerationBytes } from "./heap-size.ts";
import { machineMemoryBytes } from "./machine-memory.ts";
import { type ClientMemory, MemoryArbiter, mebibytes } from "./memory-arbiter.ts";
import { type MemoryMeter, processMeter } from "./memory-meter.ts";
import { type OutputReading, OutputRoom } from "./output-room.ts";

const MIB = 1024 * 1024;
/** The part of the JavaScript heap that is set aside for the code. */
const CODE_HEAP_BYTES = 16 * MIB;

/** What Node.js and its garbage take, whatever the size of the tree. */
export const RUNTIME_BYTES: number = 160 * MIB;
/** What each I/O thread adds to that, with its pools and its batches. */
export const IO_THREAD_BYTES: number = 32 * MIB;
/** The share of the memory for the runtime and the tree. The rest is for clients, replication and background work. */
export const TREE_SHARE = 0.75;
const CHECK_MS_MIN = 50;
const CHECK_MS_MAX = 1000;
/** The limits of the cgroup are read again after this time. */
const LIMIT_AGE_MS_MAX = 900;
const SHORTAGE_LOG_MS = 60_000;
/** An upper bound for how fast a server's memory can grow, whether it receives, loads or allocates. */
const GROWTH_BYTES_PER_MS = 2 * MIB;

/** The memory of a process, and the servers that run in it. */
export interface ProcessMemory {
  readonly bytes: number;
  /** Reads `bytes` again, because a container can be resized. Undefined if that is impossible at the moment. */
  readonly readBytes?: () => number | undefined;
  /** The limit of the old generation of the JavaScript heap. */
  readonly heapBytes: number;
  readonly servers: Set<{ measure(): TreeMemory | undefined }>;
  readonly arbiter: MemoryArbiter;
}

/**
 * An application can load two copies of this package, which then share the memory of one process. The set of servers
 * and the arbiter are therefore stored on `process`, under these keys.
 */
const SERVERS = Symbol.for("menagerie.servers-sharing-memory");
const ARBITER = Symbol.for("menagerie.memory-arbiter");

/** Describes this process. */
export function processMemory(): ProcessMemory {
  const holder = process as { [SERVERS]?: ProcessMemory["servers"]; [ARBITER]?: MemoryArbiter };
  const bytes = machineMemoryBytes();
  const limit = { bytes, heapBytes: oldGenerationBytes(bytes) };
  holder[SERVERS] ??= new Set();
  holder[ARBITER] ??= new MemoryArbiter(limit, processMeter(bytes));
  const readBytes = () => ifReadable(machineMemoryBytes);
  return { ...limit, readBytes, servers: holder[SERVERS], arbiter: holder[ARBITER] };
}

function bufferBytesOf(memoryBytes: number): number {
  return Math.floor(memoryBytes / 64);
}

/** The default of `treeMemoryLimit`. */
export function defaultTreeBytes(memoryBytes: number, ioThreads = 0): number {
  return Math.floor(
    Math.max(memoryBytes * TREE_SHARE - RUNTIME_BYTES - ioThreads * IO_THREAD_BYTES, memoryBytes / 8),
  );
}

/**
 * The time until the next check of the memory. That check comes before the fastest burst could use up the spare memory,
 * and no earlier, so an idle server rarely wakes for it.
 * @param spareBytes undefined if the process's arbiter is that of an older copy of this package
 */
export function checkDelayMs(spareBytes = 0): number {
  return Math.max(CHECK_MS_MIN, Math.min(CHECK_MS_MAX, Math.floor(spareBytes / GROWTH_BYTES_PER_MS)));
}

const REAL_TIMER = {
  after(delayMs: number, callback: () => void): () => void {
    const timeout = setTimeout(callback, delayMs).unref();
    return () => clearTimeout(timeout);
  },
};

/**
 * One server's share of the memory of its process (docs/internals/memory-limit.md). It derives the limits of the
 * server's tree and buffers from that memory, and follows a resize of the container. It also runs the regular checks of
 * the {@link MemoryArbiter}, which all servers of the process share, and which frees memory in a shortage.
 */
export class ProcessBudget implements MemoryBudget {
  bufferBytesMax: number;
  readonly output: OutputRoom = new OutputRoom(() => this.#readOutput(), REAL_TIMER);
  /**
   * The number of I/O threads if the operator has set `ioThreads`. Their memory lowers the default limit of the tree.
   * Threads that the server starts by itself do not.
   */
  ioThreads = 0;
  readonly #memory: ProcessMemory;
  /** `treeMemoryLimit`, which is null for the default and 0 for no limit. */
  readonly #limitBytes: number | null;
  /** The present memory of the process, and when it was read. */
  #bytes: number;
  #readMs = performance.now();
  #meter: MemoryMeter;
  #backlogs: { readonly budget: BacklogBudget; readonly isDefault: boolean } | undefined;
  #log: Log | undefined;
  readonly #clientMemories: ClientMemory[] = [];
  #nextCheck: NodeJS.Timeout | undefined;
  /**
   * The tree that serves clients. It is held weakly, because a tree that is being replaced must be freed before its
   * successor is complete.
   */
  #tree: WeakRef<{ memory(): TreeMemory }> | undefined;

  /** @param limitBytes `treeMemoryLimit`: null for the default, 0 for none */
  constructor(limitBytes: number | null, memory: ProcessMemory) {
    this.#limitBytes = limitBytes;
    this.#memory = memory;
    this.#bytes = memory.bytes;
    this.#meter = processMeter(memory.bytes);
    this.bufferBytesMax = bufferBytesOf(memory.bytes);
    memory.servers.add(this);
    this.#checkAfter(CHECK_MS_MIN);
  }

  /** Schedules the next check. It uses a real timer, because memory is real even if the server has a virtual clock. */
  #checkAfter(delayMs: number): void {
    const timer = setTimeout(() => {
      const isResized = this.#followLimit();
      const spareBytes = this.#memory.arbiter.check();
      this.output.check(isResized);
      if (this.#nextCheck === timer) this.#checkAfter(checkDelayMs(spareBytes));
    }, delayMs).unref();
    this.#nextCheck = timer;
  }

  /** Returns whether the memory of the process has changed. */
  #followLimit(): boolean {
    if (performance.now() - this.#readMs < LIMIT_AGE_MS_MAX) return false;
    this.#readMs = performance.now();
    const bytes = this.#memory.readBytes?.() ?? this.#bytes;
    // The memory of a virtual machine can change by a few pages.
    if (Math.abs(bytes - this.#bytes) < MIB) return false;
    this.resize(bytes);
    return true;
  }

  /** Applies a new limit of the process. If the tree exceeds its new share, the server rejects writes that grow it. */
  resize(bytes: number): void {
    const level = bytes < this.#bytes ? "warn" : "info";
    const change = `the memory limit has changed from ${mebibytes(this.#bytes)} to ${mebibytes(bytes)}`;
    this.#bytes = bytes;
    this.#meter = processMeter(bytes);
    this.bufferBytesMax = bufferBytesOf(bytes);
    if (this.#backlogs?.isDefault) this.#backlogs.budget.bytesMax = defaultBacklogBytes(bytes);
    // The arbiter may be that of an older copy of this package.
    this.#memory.arbiter.resize?.(bytes, this.#meter);
    const tree = this.#limitBytes === 0 ? "has no limit" : `may take ${mebibytes(this.treeBytesMax())}`;
    this.#log?.[level]({}, `${change}, and the tree ${tree}`);
  }

  #readOutput(): OutputReading {
    const { bytes: processBytes, socketBytes = 0 } = this.#meter.measure();
    const {
      bytes = 0,
      bytesMax = Number.POSITIVE_INFINITY,
      unsharedBytes = 0,
    } = this.#backlogs?.budget ?? {};
    return {
      limitBytes: this.#bytes,
      processBytes,
      socketBytes,
      backlogBytes: bytes,
      backlogBytesMax: bytesMax,
      unsharedBytes,
    };
  }

  /** Creates the budget for the unread replies and incomplete requests of this server's clients. */
  backlogs(bytesMax: number | null): BacklogBudget {
    const { arbiter } = this.#memory;
    const backlogs = new BacklogBudget(bytesMax ?? defaultBacklogBytes(this.#bytes), (growth) =>
      arbiter.clientsGrew(growth),
    );
    this.#backlogs = { budget: backlogs, isDefault: bytesMax === null };
    this.#addClients({
      isOnHeap: false,
      bytes: () => backlogs.bytes,
      shed: (...args) => backlogs.shed(...args),
    });
    return backlogs;
  }

  /** Creates the budget for this server's client sockets. */
  sockets(filesMax: number, ioThreads = 0): SocketBudget {
    return new SocketBudget(
      filesMax,
      (sockets) =>
        this.#memory.arbiter.isCriticalWith(sockets * CONNECTION_BYTES)
          ? `too many connections: the server has ${sockets}, and has nearly used up its memory`
          : undefined,
      ioThreads,
    );
  }

  /** Puts the server's watches and output under this budget. Call it once the server has been assembled. */
  servesClients(context: ClientsContext): void {
    const { gateway, log } = context;
    this.#log = log;
    this.#addClients(watchMemory(context));
    gateway.limitOutput(this.output);
    let loggedMs = Number.NEGATIVE_INFINITY;
    this.output.onShortage = () => {
      if (performance.now() - loggedMs < SHORTAGE_LOG_MS) return;
      loggedMs = performance.now();
      const limits = `${mebibytes(this.#bytes)} of memory and maxClientBacklogBytes`;
      log.warn({}, `large reads wait until clients have taken earlier replies, to stay within ${limits}`);
    };
  }

  treeBytesMax(): number {
    if (this.#limitBytes === 0) return Number.POSITIVE_INFINITY;
    // The memory of connections and watches is not deducted. The lowest limit of any voter applies to the whole
    // ensemble, so the clients of one server could otherwise stop all writes.
    const defaultBytes = defaultTreeBytes(this.#bytes, this.ioThreads);
    if (this.#limitBytes === null) return Math.max(1, defaultBytes - this.#sumOfOthers(footprintOf));
    // The operator has chosen this limit for the memory that the process had at its start. If that memory has shrunk,
    // the limit shrinks by as much, but not below the default.
    const lostBytes = Math.max(0, this.#memory.bytes - this.#bytes);
    return Math.min(this.#limitBytes, Math.max(defaultBytes, this.#limitBytes - lostBytes));
  }

  get heapBytesMax(): number {
    // The code takes a fixed part. Half of the rest is for sessions, watches and requests.
    const bytes = Math.max(this.#memory.heapBytes - CODE_HEAP_BYTES, this.#memory.heapBytes / 4) / 2;
    return Math.max(1, bytes - this.#sumOfOthers(({ heapBytes }) => heapBytes));
  }

  serves(tree: { memory(): TreeMemory }): void {
    this.#tree = new WeakRef(tree);
  }

  measure(): TreeMemory | undefined {
    return this.#tree?.deref()?.memory();
  }

  /** Leaves the memory to the other servers. Call it when the server has ended. */
  release(): void {
    clearTimeout(this.#nextCheck);
    this.#nextCheck = undefined;
    this.#memory.servers.delete(this);
    for (const clients of this.#clientMemories) this.#memory.arbiter.clients.delete(clients);
  }

  #addClients(clients: ClientMemory): void {
    this.#clientMemories.push(clients);
    this.#memory.arbiter.clients.add(clients);
  }

  #sumOfOthers(bytesOf: (memory: TreeMemory) => number): number {
    let sum = 0;
    for (const server of this.#memory.servers) {
      const memory = server === this ? undefined : server.measure();
      if (memory !== undefined) sum += bytesOf(memory);
    }
    return sum;
  }
}
