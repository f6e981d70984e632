// Input: accepted requests from the previous stage, and notice of which txns are committed.
// Output: a write goes to the next stage once its txn is committed and all earlier txns are applied. Any other request
// goes once no earlier write of its session is pending.
import { Fifo } from "../../../base/fifo.ts";
import { invariant } from "../../../base/invariant.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { SlicedReads } from "../fairness/sliced-reads.ts";
import type { Stage } from "../stage.ts";

/**
 * Releases committed txns one at a time, in zxid order. Each is applied and replied to, and then the requests queued
 * behind it in its session run, with nothing else in between (client-protocol 5.5). Reads also wait here while their
 * connection's output is full, or while it has used up its share of time.
 */
export class AwaitTurn implements Stage {
  readonly #context: Context;
  readonly #next: Stage;
  /** Requests whose txns this server has proposed but not yet applied, in zxid order. */
  readonly #proposed = new Fifo<Request>();
  /** Sync requests that wait for the leader's reply, oldest first. */
  readonly #syncs = new Fifo<Request>();
  readonly slicedReads: SlicedReads | undefined;

  /** @param slicesReads false if no further turns follow in which a read could continue */
  constructor(context: Context, next: Stage, slicesReads = true) {
    this.#context = context;
    this.#next = next;
    this.slicedReads = slicesReads
      ? new SlicedReads(context, (request) => this.#runHead(request))
      : undefined;
  }

  /** The number of txns that this server has proposed but not yet applied. */
  get proposals(): number {
    return this.#proposed.length;
  }

  take(request: Request): void {
    if (!request.isPending) this.#next.take(request);
    else if (request.entry !== null) this.#proposed.push(request);
    else if (request.operation.kind !== "write") {
      this.#syncs.push(request);
      this.#context.provided.confirmSync?.(() => this.#syncConfirmed());
    }
  }

  /** The leader confirms a sync between two commits, when the txns before it may not be applied yet. */
  #syncConfirmed(): void {
    this.commitsAdvanced();
    this.syncReplyReceived();
  }

  /** Releases this server's proposals up to the committed zxid. Call it whenever that zxid may have advanced. */
  commitsAdvanced(): void {
    const { broadcast } = this.#context;
    for (let next = this.#proposed.peek(); next !== undefined; next = this.#proposed.peek()) {
      if (next.entry!.zxid > broadcast.committed) return;
      this.#proposed.shift();
      this.committed(next);
    }
  }

  /** Releases a request whose txn is committed. Calls must be in zxid order. */
  committed(request: Request): void {
    const { queue } = request;
    if (queue !== null) this.#runEarlier(queue);
    this.slicedReads?.beforeTxn(request.txn!);
    this.#next.take(request);
    if (queue !== null) {
      const head = queue.shift();
      invariant(head === request, "a txn was applied out of its session's order");
      this.#runReady(queue);
      this.#context.queues.left(request, queue);
    }
    this.#context.pressure.finished(request);
  }

  /**
   * Handles the leader's reply to the oldest sync. By now this server has applied every txn that was committed when the
   * leader received the sync.
   */
  syncReplyReceived(): void {
    const request = this.#syncs.shift();
    if (request === undefined || request.queue === null) return;
    request.isPending = false;
    this.#runReady(request.queue);
    this.#context.queues.left(request, request.queue);
  }

  /** Resumes a connection's waiting reads after its output has drained. */
  outputTaken(connection: Connection): void {
    const { inboxes, fairShare, pressure } = this.#context;
    pressure.outputTaken(connection);
    this.#runReady(connection.queue);
    fairShare.pauseIfInDebt(connection);
    inboxes.update(connection);
  }

  /** Runs requests from the head of `queue`, stopping at one that is pending or whose connection's output is full. */
  #runReady(queue: Fifo<Request>): void {
    for (let next = queue.peek(); next !== undefined && !next.isPending; next = queue.peek()) {
      const { connection } = next;
      if (connection?.phase === "open" && !this.#admitsRead(next, connection)) return;
      queue.shift();
      this.#run(next);
    }
  }

  #admitsRead(request: Request, connection: Connection): boolean {
    const { fairShare, pressure } = this.#context;
    if (!pressure.admitsRead(request, connection, this.#context.database.tree)) return false;
    if (!fairShare.admitsRead(request, connection)) return false;
    if (!fairShare.isSliced(request) || (this.slicedReads?.advance(request, connection) ?? true)) return true;
    fairShare.wait(connection);
    return false;
  }

  /** The connection is waiting for its next turn, in which the rest of its queue runs. */
  #runHead(request: Request): void {
    invariant(request.queue?.shift() === request, "a sliced read is not at the head of its queue");
    this.#run(request);
  }

  /** Runs the reads queued ahead of a write. They must not see its effect, so they run even if the output is full. */
  #runEarlier(queue: Fifo<Request>): void {
    for (let next = queue.peek(); next !== undefined && !next.isPending; next = queue.peek()) {
      queue.shift();
      this.#run(next);
      if (next.connection !== null) this.#boundOutput(next.connection);
    }
  }

  #boundOutput(connection: Connection): void {
    const reason = this.#context.pressure.rejectionOfForcedRead(connection);
    if (reason !== undefined) this.#context.connections.expire(connection, reason);
  }

  #run(request: Request): void {
    const { fairShare, pressure, stats, turn } = this.#context;
    if (fairShare.isSliced(request)) this.slicedReads?.complete(request);
    stats.summaries.read_commitproc_time_ms.add(turn.elapsedMs - request.receivedAtMs);
    this.#next.take(request);
    pressure.finished(request);
  }
}
