import { Fifo } from "../../base/fifo.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { MachineEvent } from "../machine-event.ts";
import type { Database } from "../tree/database.ts";
import { footprintOf } from "./memory-budget.ts";
import { Reserve, type ReserveClaim } from "./reserve.ts";

// These are fractions of the limit.
/** Above this, the server warns. */
export const WARNING_FULLNESS = 0.8;
const WARNING_END_FULLNESS = 0.75;
/** A full tree accepts growth again at this size. */
const REOPENING_FULLNESS = 0.95;
/** The data structures fail at about 105 % of their fixed limits, so the reserve ends here. */
const STRUCTURE_FULLNESS_MAX = 1.04;
/** Below this, a limit that applies to only a part of the tree says little about how large the tree can become. */
const PARTIAL_FULLNESS_MIN = 0.5;

/** The tree is measured again after this much growth, so most writes cost the guard one comparison. */
const UNMEASURED_BYTES_MAX = 256 * 1024;

const UNLIMITED = Number.POSITIVE_INFINITY;
const MIB = 1024 * 1024;

/** The size of the tree and its limit. */
export interface MemoryReading {
  readonly bytes: number;
  /** Infinity if there is none. */
  readonly limitBytes: number;
  /** How far `TreeMemory.usedBytes` can grow. Members exchange this, because their free slots differ. */
  readonly capacityBytes: number;
  /** What sets the limit. */
  readonly cause: string;
}

/** What the guard needs from its server. */
export interface GuardedServer {
  readonly database: Database;
  readonly stats: { readonly counters: { tree_memory_rejected_writes: number } };
  readonly outbox: { event(event: MachineEvent): void };
}

/**
 * Keeps the tree within the memory of every connected voter. Only a server that creates txns rejects writes. Committed
 * txns and stored data are never subject to it.
 */
export class MemoryGuard {
  readonly #server: GuardedServer;
  /** The growth of txns that are prepared but not applied, oldest first. */
  readonly #pending = new Fifo<{ readonly zxid: Zxid; readonly bytes: number }>();
  /** The capacities of the other voters, by their ids. */
  readonly #voters = new Map<number, number>();
  readonly #reserve = new Reserve();
  #pendingBytes = 0;
  /** The growth that is known to fit without another measurement. */
  #creditBytes = 0;
  #isWarning = false;
  #isFull = false;

  constructor(server: GuardedServer) {
    this.#server = server;
  }

  /** Measures the applied tree against the lowest of all limits. */
  read(): MemoryReading {
    const { database } = this.#server;
    const memory = database.tree.memory();
    const bytes = footprintOf(memory);
    let limitBytes = database.budget.treeBytesMax();
    let cause = "treeMemoryLimit";
    const lower = (toBytes: number, what: string): void => {
      if (toBytes >= limitBytes) return;
      limitBytes = Math.floor(toBytes);
      cause = what;
    };
    if (limitBytes !== UNLIMITED) {
      const heapFullness = memory.heapBytes / database.budget.heapBytesMax;
      if (heapFullness > PARTIAL_FULLNESS_MIN)
        lower(bytes / heapFullness, "the JavaScript heap (ZK_SERVER_HEAP)");
      if (memory.structureFullness > PARTIAL_FULLNESS_MIN)
        lower(bytes / memory.structureFullness, "a fixed limit of the tree");
    }
    // Free slots are a fixed amount. As a ratio, they would leave a tree that was just emptied almost no room.
    const freeBytes = bytes - memory.usedBytes;
    for (const [sid, capacityBytes] of this.#voters)
      lower(capacityBytes + freeBytes, `the memory of server ${sid}`);
    return { bytes, limitBytes, capacityBytes: limitBytes - freeBytes, cause };
  }

  /** Records the {@link MemoryReading.capacityBytes} of a connected voter. */
  memberReported(sid: number, capacityBytes: number): void {
    this.#voters.set(sid, capacityBytes);
    this.#creditBytes = 0;
  }

  /** Forgets the limit of a server that has disconnected or does not vote. */
  memberLeft(sid: number): void {
    this.#voters.delete(sid);
  }

  /** Whether growth by `bytes` is known to fit, so that {@link admits} need not be asked. */
  hasCredit(bytes: number): boolean {
    return bytes <= this.#creditBytes;
  }

  /** Whether a txn may grow the tree by `bytes`. Its claim may take it a little beyond the limit. */
  admits(bytes: number, claim: ReserveClaim): boolean {
    const reading = this.check();
    const after = reading.bytes + this.#pendingBytes + bytes;
    if (after <= reading.limitBytes && !this.#isFull) return true;
    if (!this.#isAtFixedLimit() && this.#reserve.grants(claim, after, reading.limitBytes)) return true;
    this.#server.stats.counters.tree_memory_rejected_writes++;
    // One write that is large for this limit fails alone while the tree is far from full.
    if (!this.#isFull && after - bytes > reading.limitBytes * REOPENING_FULLNESS) {
      this.#isFull = true;
      this.#creditBytes = 0;
      this.#log(
        "warn",
        "the tree is full, so writes that grow it fail with APIERROR, except for small ephemerals",
        reading,
        ADVICE,
      );
    } else if (!this.#isFull) {
      this.#log("warn", `a write of ${bytes} bytes does not fit and fails with APIERROR`, reading, ADVICE);
    }
    return false;
  }

  /** Counts the growth of a prepared txn until it is applied. */
  prepared(zxid: Zxid, bytes: number): void {
    if (bytes <= 0) return;
    this.#pending.push({ zxid, bytes });
    this.#pendingBytes += bytes;
    this.#creditBytes -= bytes;
  }

  /** Measures the tree, and logs the thresholds that it has crossed. */
  check(): MemoryReading {
    const applied = this.#server.database.lastProcessedZxid;
    while ((this.#pending.peek()?.zxid ?? UNLIMITED) <= applied)
      this.#pendingBytes -= this.#pending.shift()!.bytes;
    const reading = this.read();
    const { bytes, limitBytes } = reading;
    this.#reserve.measured(bytes, limitBytes);
    if (this.#isFull && this.#hasRoomAgain(reading)) {
      this.#isFull = false;
      this.#reserve.reset();
      this.#log("info", "the tree accepts all writes again", reading);
    }
    const wasWarning = this.#isWarning;
    this.#isWarning = bytes > limitBytes * (wasWarning ? WARNING_END_FULLNESS : WARNING_FULLNESS);
    if (this.#isWarning && !wasWarning) this.#log("warn", "the tree is short of memory", reading, ADVICE);
    const roomBytes = this.#isFull ? 0 : limitBytes - bytes - this.#pendingBytes;
    // The estimates omit blocks and the extensions of parents, so only a part of the room is given out at once.
    this.#creditBytes = Math.min(UNMEASURED_BYTES_MAX, roomBytes / 16);
    return reading;
  }

  #isAtFixedLimit(): boolean {
    return this.#server.database.tree.memory().structureFullness >= STRUCTURE_FULLNESS_MAX;
  }

  #hasRoomAgain({ bytes, limitBytes }: MemoryReading): boolean {
    return bytes + this.#pendingBytes <= limitBytes * REOPENING_FULLNESS;
  }

  #log(level: "info" | "warn", what: string, { bytes, limitBytes, cause }: MemoryReading, advice = ""): void {
    const sizes = `it takes ${(bytes / MIB).toFixed(1)} of ${(limitBytes / MIB).toFixed(1)} MiB`;
    const message = `${what}: ${sizes}, limited by ${cause}${advice}`;
    this.#server.outbox.event({ kind: "peerNotice", level, message });
  }
}

const ADVICE = ". Delete znodes, or give the servers more memory";
