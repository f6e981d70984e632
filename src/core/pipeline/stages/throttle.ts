// Input: requests from `sources/`.
// Output: requests go to `CheckSession`. While too many are in flight, they wait here first.
import { Fifo } from "../../../base/fifo.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { LimitOptions } from "../server-options.ts";
import type { Stage } from "../stage.ts";

/**
 * An optional queue at the start of the pipeline (client-protocol 7.7). While `request_throttle_max_requests` requests
 * are in flight, further requests from all clients wait here. A stale request is dropped and its connection closed. A
 * request that has waited too long is marked to fail with THROTTLEDOP.
 */
export class Throttle implements Stage {
  readonly #context: Context;
  readonly #limits: LimitOptions;
  readonly #next: Stage;
  readonly #queue = new Fifo<Request>();
  /** Whether the request at the head of the queue has been counted in `request_throttle_wait_count`. */
  #isWaitCounted = false;

  constructor(context: Context, next: Stage) {
    this.#context = context;
    this.#limits = context.options.limits;
    this.#next = next;
  }

  take(request: Request): void {
    this.#context.stats.observer?.reached("receive", request);
    if (this.#limits.throttleMax <= 0 || request.isOfServer) {
      this.#next.take(request);
      return;
    }
    const kept = request.keep();
    this.#context.pressure.throttled(kept);
    this.#queue.push(kept);
    this.drain();
  }

  /**
   * Releases as many requests as the limit allows. Call it whenever there may be room: after requests finish, or when
   * they stop counting because their client is not reading its replies.
   */
  drain(): void {
    const { pressure, stats, turn } = this.#context;
    for (let request = this.#queue.peek(); request !== undefined; request = this.#queue.peek()) {
      const waitedMs = turn.elapsedMs - request.receivedAtMs;
      if (this.#isStale(request, waitedMs)) {
        this.#takeFirst(request);
        this.#drop(request);
        continue;
      }
      if (pressure.inPipeline >= this.#limits.throttleMax) {
        if (!this.#isWaitCounted) stats.counters.request_throttle_wait_count++;
        this.#isWaitCounted = true;
        return;
      }
      this.#takeFirst(request);
      stats.summaries.request_throttle_queue_time_ms.add(waitedMs);
      const { throttledOpWaitTimeMs } = this.#limits;
      const isTooLate = throttledOpWaitTimeMs > 0 && waitedMs > throttledOpWaitTimeMs && !isExempt(request);
      if (isTooLate) request.rejection = ErrorCode.THROTTLEDOP;
      this.#next.take(request);
    }
  }

  /** Returns the waiting requests to their inboxes, when the role has ended. */
  withdraw(): void {
    const frames = new Map<Connection, Uint8Array[]>();
    for (const { connection, frame } of this.#queue.drain()) {
      if (connection?.phase !== "open") continue;
      frames.getOrInsert(connection, []).push(frame);
    }
    for (const [connection, waiting] of frames) this.#context.inboxes.putBack(connection, waiting);
  }

  #takeFirst(request: Request): void {
    this.#queue.shift();
    this.#isWaitCounted = false;
    this.#context.pressure.unthrottled(request);
  }

  #isStale(request: Request, waitedMs: number): boolean {
    const { connection } = request;
    const { throttleDropsStale, isStaleByConnection, isStaleByLatency } = this.#limits;
    // Its client may already have learnt from another connection that the request has not taken effect.
    if (connection?.move && connection.phase === "closed" && request.operation.type !== OpCode.closeSession)
      return true;
    if (!throttleDropsStale || connection === null || request.operation.type === OpCode.closeSession)
      return false;
    if (connection.phase === "closed") return isStaleByConnection;
    return isStaleByLatency && waitedMs > connection.sessionTimeoutMs;
  }

  #drop(request: Request): void {
    const { connections, outbox, stats } = this.#context;
    stats.counters.stale_requests++;
    stats.counters.stale_requests_dropped++;
    const { connection } = request;
    if (connection === null || connection.phase === "closed") return;
    outbox.event({
      kind: "staleRequestDropped",
      connection: connection.id,
      reason: `a request waited longer in the throttler than its session's timeout of ${connection.sessionTimeoutMs} ms`,
    });
    connections.close(connection);
  }
}

/** Requests that are always processed, however long they waited. */
function isExempt(request: Request): boolean {
  const { type } = request.operation;
  return type === OpCode.ping || type === OpCode.createSession || type === OpCode.closeSession;
}
