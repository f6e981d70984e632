// Input: requests from `sources/`.
// Output: requests go to `Throttle`, each connection's in order. Those above a limit of `clientLimits` wait here first,
// and are marked to fail with THROTTLEDOP if they have to wait too long.
import { Fifo } from "../../../base/fifo.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { ClientLimits, Shortage } from "../fairness/client-limits.ts";
import type { Stage } from "../stage.ts";

/**
 * The longest wait, as a fraction of the session's timeout. A client may have been silent for a third when it sends a
 * request, and gives up after two thirds without a reply.
 */
const WAIT_MAX = 1 / 6;
const RETRY_MS = 10;
const REPORT_INTERVAL_MS = 1000;
const NEVER = Number.POSITIVE_INFINITY;

/** Slows down clients that exceed a limit. While requests of a connection wait, its socket is not read. */
export class Limit implements Stage {
  readonly #context: Context;
  readonly #limits: ClientLimits;
  readonly #next: Stage;
  /** The connection that was served last comes last, so that those that share a limit take turns. */
  readonly #waiting = new Map<Connection, Fifo<Request>>();
  #retryAtMs = NEVER;
  #reportAtMs = 0;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#limits = context.clientLimits;
    this.#next = next;
  }

  get nextDeadline(): number {
    return this.#retryAtMs;
  }

  take(request: Request): void {
    const isLimiting = this.#limits.isActive() || this.#waiting.size > 0;
    if (isLimiting && !request.isOfServer) this.#admitOrHold(request.keep(), request.connection!);
    else this.#next.take(request);
  }

  #admitOrHold(request: Request, connection: Connection): void {
    const { outbox, stats, turn } = this.#context;
    const queue = this.#waiting.get(connection) ?? new Fifo();
    if (queue.length === 0 && this.#shortageOf(request, connection) === undefined) {
      this.#next.take(request);
      return;
    }
    stats.counters.client_limit_delays++;
    queue.push(request);
    this.#waiting.set(connection, queue);
    connection.isLimited = true;
    outbox.setReading(connection, true);
    this.#retryAtMs = Math.min(this.#retryAtMs, turn.elapsedMs + RETRY_MS);
  }

  #shortageOf(request: Request, connection: Connection): Shortage | undefined {
    if (!this.#limits.isActive()) return undefined;
    if (!isExempt(request)) return this.#limits.admit(request, connection);
    this.#limits.join(connection);
    return undefined;
  }

  /** Passes on the waiting requests that have room now, or have waited too long. */
  tick(): void {
    const nowMs = this.#context.turn.elapsedMs;
    if (nowMs < this.#retryAtMs) return;
    // The iteration reaches a connection again after it has been put back at the end.
    for (const [connection, queue] of this.#waiting) {
      if (connection.phase !== "closed" && !this.#passFirst(connection, queue)) continue;
      this.#waiting.delete(connection);
      if (queue.length > 0 && connection.phase !== "closed") this.#waiting.set(connection, queue);
      else this.#resume(connection);
    }
    this.#retryAtMs = this.#waiting.size === 0 ? NEVER : nowMs + RETRY_MS;
  }

  #passFirst(connection: Connection, queue: Fifo<Request>): boolean {
    const request = queue.peek()!;
    const shortage = this.#shortageOf(request, connection);
    if (shortage !== undefined) {
      const waitedMs = this.#context.turn.elapsedMs - request.receivedAtMs;
      if (waitedMs < connection.sessionTimeoutMs * WAIT_MAX) return false;
      this.#reject(request, connection, shortage);
    }
    queue.shift();
    this.#next.take(request);
    return true;
  }

  #reject(request: Request, { peerAddress, sessionId }: Connection, { rule, resource }: Shortage): void {
    const { outbox, stats, turn } = this.#context;
    request.rejection = ErrorCode.THROTTLEDOP;
    stats.counters.client_limit_rejections++;
    if (turn.elapsedMs < this.#reportAtMs) return;
    this.#reportAtMs = turn.elapsedMs + REPORT_INTERVAL_MS;
    outbox.event({ kind: "limitExceeded", peerAddress, session: sessionId, rule: rule.text, resource });
  }

  #resume(connection: Connection): void {
    connection.isLimited = false;
    this.#context.pressure.recheck(connection);
  }

  /** Removes and returns the waiting requests, when the role has ended. */
  takeWaiting(): Request[] {
    const requests = [...this.#waiting.values()].flatMap((queue) => queue.drain());
    for (const connection of this.#waiting.keys()) connection.isLimited = false;
    this.#waiting.clear();
    return requests;
  }
}

/** Client libraries send these on their own. One whose setWatches failed would silently lose its watches. */
function isExempt({ operation: { type } }: Request): boolean {
  return (
    type === OpCode.ping ||
    type === OpCode.closeSession ||
    type === OpCode.setWatches ||
    type === OpCode.setWatches2
  );
}
