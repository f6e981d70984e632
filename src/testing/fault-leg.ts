import { clearTimeout, performance, setTimeout } from "../base/real-time.ts";

/** The faults that currently apply to one direction of traffic. */
export interface Fault {
  isDropping: boolean;
  isHolding: boolean;
  delayMs: number;
}

/** The destination of a {@link Leg}, normally a socket. */
export interface LegTarget {
  write(bytes: Buffer): unknown;
  end(): unknown;
  resetAndDestroy(): unknown;
  destroy?(): unknown;
  readonly writableEnded?: boolean;
  readonly writableFinished?: boolean;
}

/**
 * Resets a connection, or closes it if its `end()` is still under way. A reset fails then, and Node.js never closes the
 * socket, so the process spins forever when it should exit.
 */
export function breakOff(socket: LegTarget): void {
  if (socket.writableEnded && !socket.writableFinished) socket.destroy?.();
  else socket.resetAndDestroy();
}

/** How a stream ends: the sender closed it normally, or its connection broke. */
export type LegEnding = "finished" | "broken";

/** One direction of a proxied connection. It applies the faults and always preserves the order of the data. */
export class Leg {
  readonly #to: LegTarget;
  readonly #fault: Fault;
  readonly #queue: { readonly what: Buffer | LegEnding; readonly dueMs: number }[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(to: LegTarget, fault: Fault) {
    this.#to = to;
    this.#fault = fault;
  }

  /** Queues data, or the end of the stream, which is delivered after all earlier data. */
  take(what: Buffer | LegEnding): void {
    if (this.#fault.isDropping) return;
    this.#queue.push({ what, dueMs: performance.now() + this.#fault.delayMs });
    this.flow();
  }

  /** Forwards the data that is due and sets a timer for the rest. */
  flow(): void {
    clearTimeout(this.#timer);
    if (this.#fault.isHolding) return;
    const nowMs = performance.now();
    for (let first = this.#queue[0]; first !== undefined; first = this.#queue[0]) {
      if (first.dueMs > nowMs) {
        this.#timer = setTimeout(() => this.flow(), first.dueMs - nowMs);
        return;
      }
      this.#queue.shift();
      if (first.what === "finished") this.#to.end();
      else if (first.what === "broken") breakOff(this.#to);
      else this.#to.write(first.what);
    }
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#queue.length = 0;
  }
}

export function faultless(): Fault {
  return { isDropping: false, isHolding: false, delayMs: 0 };
}
