import { Fifo } from "../../../base/fifo.ts";
import type { Request } from "../connections/connection.ts";

/** The memory of a waiting request, without its frame. */
const REQUEST_BYTES = 256;
/** The most that all backlogs hold together. One connection may use a quarter of it. */
const BYTES_MAX = 32 * 1024 * 1024;
/** A connection may always hold this much, so that others cannot crowd out its pings. */
const BYTES_MIN = 16 * 1024;
/** A backlog that fills up again within this time has not caught up with its socket. */
const REFILL_MS = 500;

/** The memory that the backlogs of one server share. */
export class BacklogMemory {
  readonly bytesMax: number;
  bytes = 0;

  /** @param bufferBytesMax lowers the limit on a machine with little memory */
  constructor(bufferBytesMax: number) {
    this.bytesMax = Math.min(bufferBytesMax, BYTES_MAX);
  }
}

/** The requests of one connection that wait for a limit, in order. */
export class Backlog {
  /** Since when the first request has been the first. */
  firstSinceMs: number;
  readonly #memory: BacklogMemory;
  readonly #requests = new Fifo<Request>();
  #bytes = 0;
  /** The number of requests up to and including the last one that must not wait. */
  #urgent = 0;
  #wasFull = false;
  #fullSinceMs = 0;
  #roomSinceMs = Number.NEGATIVE_INFINITY;

  constructor(memory: BacklogMemory, nowMs: number) {
    this.#memory = memory;
    this.firstSinceMs = nowMs;
  }

  get first(): Request | undefined {
    return this.#requests.peek();
  }

  /** Whether the first request must not wait, or is ahead of one that must not. */
  get isUrgent(): boolean {
    return this.#urgent > 0;
  }

  get isFull(): boolean {
    const { bytes, bytesMax } = this.#memory;
    return this.#bytes > BYTES_MIN && (this.#bytes >= bytesMax / 4 || bytes >= bytesMax);
  }

  /** For how long more has been arriving than it can hold, or 0. Call it after each change. */
  overflowMs(nowMs: number): number {
    const { isFull } = this;
    if (this.#wasFull && !isFull) this.#roomSinceMs = nowMs;
    else if (isFull && !this.#wasFull && nowMs - this.#roomSinceMs > REFILL_MS) this.#fullSinceMs = nowMs;
    this.#wasFull = isFull;
    return isFull ? nowMs - this.#fullSinceMs : 0;
  }

  push(request: Request, isUrgent: boolean): void {
    this.#requests.push(request);
    this.#grow(REQUEST_BYTES + request.frame.length);
    if (isUrgent) this.#urgent = this.#requests.length;
  }

  shift(nowMs: number): void {
    this.#grow(-REQUEST_BYTES - this.#requests.shift()!.frame.length);
    if (this.#urgent > 0) this.#urgent--;
    this.firstSinceMs = nowMs;
  }

  /** Removes and returns all requests. */
  drain(): Request[] {
    this.#grow(-this.#bytes);
    return this.#requests.drain();
  }

  #grow(bytes: number): void {
    this.#bytes += bytes;
    this.#memory.bytes += bytes;
  }
}
