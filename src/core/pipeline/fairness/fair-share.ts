import { ErrorCode } from "../../../protocol/error-code.ts";
import { CHECKED_SILENCE, CLIENT_SILENCE_MAX, WAIT_MAX } from "../../../protocol/flow-control.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import type { DataTree } from "../../tree/data-tree.ts";
import type { ServerStats } from "../accounting/server-stats.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { BackPressure } from "../flow/back-pressure.ts";
import type { Outbox } from "../replies/outbox.ts";
import type { Turn } from "../turn.ts";
import { expectedCost } from "./request-cost.ts";
import type { Share } from "./share.ts";

// These five are multiples of the slice.
/** A read of this cost is long. */
const LONG_READ = 1 / 10;
/** No long read starts in a turn in which the long reads of all clients have cost this much. */
const LONG_READS_PER_TURN = 2;
/** That limit is at least this much for each waiting connection. Every turn visits them all, so a fan-out needs few. */
const LONG_READS_PER_WAITER = 1 / 160;
/** In a turn that has cost this much, each connection gets only one read. */
const FULL_TURN = 40;
/** The debt at which a writer is paused. Ordinary batches of commits stay below it, because a pause has a cost too. */
const WRITE_DEBT = 8;

/** With any slice, a reply of about 30 kB is long. A turn would otherwise hold a copy for each of a thousand watchers. */
const LONG_READ_MICROS_MAX = 16;

/** However long the turns are, a debt is dropped this long after twice its own time. Clients time out on silence. */
const DEBT_EXTRA_MS = 100;
/** The server is contended while it has served two different connections within this time. */
const CONTENTION_MS = 100;
/** While it is contended, one connection adds this many writes in a turn. They take about one default slice. */
export const WRITES_PER_TURN = 32;

/** A smaller request has too few paths to be worth slicing. */
export const SLICED_BYTES_MIN: number = 16 * 1024;

/** The dependencies of {@link FairShare}. */
export interface FairShareDeps {
  /** `fairness.sliceMicros`; 0 = off. */
  readonly slice: number;
  readonly tree: DataTree;
  readonly outbox: Outbox;
  readonly pressure: BackPressure;
  readonly stats: ServerStats;
  readonly turn: Turn;
}

/**
 * Shares the server's time among connections by deficit round robin (docs/internals/fairness.md). Each may use one slice
 * of cost in each turn of the host. One that has used more waits until later turns have paid that off, or until nobody
 * else has work. Between turns the host reads all sockets, so pings and quorum packets wait for at most one turn.
 *
 * Only `sliced-reads.ts` splits a request. A connection waits in the state `turn`: its reads stay in its
 * queue, its further frames join its inbox, and the host reports `outputTaken` after the turn.
 */
export class FairShare {
  readonly #deps: FairShareDeps;
  readonly #outbox: Outbox;
  readonly #slice: number;
  readonly #longRead: number;
  #turn = -1;
  #turnCost = 0;
  #longReadsCost = 0;
  /** How many connections have had to wait in this turn, and in the previous one. */
  #waiters = 0;
  #previousWaiters = 0;
  /** The first turn after the latest one without any work. Older debts are void. */
  #busySince = 0;
  #lastServed = 0;
  #contendedUntilMs = 0;

  constructor(deps: FairShareDeps) {
    this.#deps = deps;
    this.#outbox = deps.outbox;
    this.#slice = deps.slice || Number.POSITIVE_INFINITY;
    this.#longRead = Math.min(this.#slice * LONG_READ, LONG_READ_MICROS_MAX);
  }

  /** Whether a read may run now. If not, its connection waits. */
  admitsRead(request: Request, connection: Connection): boolean {
    const { share } = connection;
    this.#update(share);
    const slice = this.#slice;
    if (share.debt < slice && this.#turnCost < slice * LONG_READS_PER_TURN) return true;
    if (request.operation.type === OpCode.ping || connection.phase !== "open") return true;
    if (share.debt < slice && this.#hasRoomFor(request, share)) return true;
    this.wait(connection);
    return false;
  }

  /** Whether a read is spread over several turns. */
  isSliced({ frame, operation, rejection }: Request): boolean {
    if (frame.length < SLICED_BYTES_MIN || this.#deps.slice === 0 || rejection !== ErrorCode.OK) return false;
    return operation.kind === "read" && operation.steps !== undefined;
  }

  #hasRoomFor(request: Request, share: Share): boolean {
    const slice = this.#slice;
    if (this.#turnCost >= slice * FULL_TURN && share.servedTurn === this.#turn) return false;
    const longReads = Math.max(LONG_READS_PER_TURN, this.#previousWaiters * LONG_READS_PER_WAITER);
    if (this.#longReadsCost < slice * longReads) return true;
    return expectedCost(request, this.#deps.tree) < this.#longRead;
  }

  /** Records a write that has been read. It is charged only when it completes, too late to shorten this turn. */
  writeAccepted({ share }: Connection): void {
    const { turn } = this.#outbox;
    share.writes = share.writesTurn === turn ? share.writes + 1 : 1;
    share.writesTurn = turn;
  }

  /** Whether the connection's further frames should wait for the next turn. A shallow pipeline is spared the pause. */
  hasFilledTurn({ share, outstanding }: Connection): boolean {
    return (
      share.writes >= WRITES_PER_TURN &&
      share.writesTurn === this.#outbox.turn &&
      outstanding > WRITES_PER_TURN &&
      this.#deps.pressure.isContended
    );
  }

  /** Records the cost of a completed request. */
  charge({ operation, txn }: Request, connection: Connection, cost: number): void {
    const { share } = connection;
    this.#update(share);
    share.debt += cost;
    share.servedTurn = this.#turn;
    share.servedAtMs = this.#deps.turn.elapsedMs;
    this.#turnCost += cost;
    if (connection.id !== this.#lastServed && operation.type !== OpCode.ping) {
      this.#lastServed = connection.id;
      this.#contendedUntilMs = share.servedAtMs + CONTENTION_MS;
    }
    // A write cannot wait once it has been accepted, so further ones stay in the inbox.
    if (txn !== null) this.pauseIfInDebt(connection);
    else if (cost >= this.#longRead) this.#longReadsCost += cost;
  }

  /** Makes the connection wait if it is deep in debt. */
  pauseIfInDebt(connection: Connection): void {
    this.#update(connection.share);
    if (
      connection.share.debt >= this.#slice * WRITE_DEBT &&
      connection.phase === "open" &&
      !connection.flow.awaitsHost
    )
      this.wait(connection);
  }

  /** Makes the connection wait for the next turn. */
  wait(connection: Connection): void {
    const { pressure, stats } = this.#deps;
    stats.counters.fair_share_waits++;
    this.#waiters++;
    if (connection.share.servedTurn === this.#turn) pressure.awaitOutput(connection, "served");
    else pressure.awaitOutput(connection, this.#isUrgent(connection) ? "urgent" : "postponed");
  }

  /**
   * Whether the client will time out unless its read runs, because no ping can be expected in time. Java's client does
   * not ping while it sends other requests, and the C client does not while it waits.
   */
  #isUrgent({ activity, flow, queue, sessionTimeoutMs, share }: Connection): boolean {
    const first = queue.peek();
    if (first === undefined || flow.service === "ended") return false;
    const quietSinceMs = Math.max(first.receivedAtMs, share.servedAtMs);
    const pingDueMs = Math.max(activity.heardMs, quietSinceMs) + sessionTimeoutMs * CHECKED_SILENCE;
    return (
      pingDueMs < this.#deps.turn.elapsedMs ||
      pingDueMs > quietSinceMs + sessionTimeoutMs * CLIENT_SILENCE_MAX
    );
  }

  /**
   * Whether a read has waited so long that the client's pings must be answered before it. When thousands of
   * watchers read a large value, the last ones would otherwise time out, and add their reconnects to the load.
   */
  isOverdue(connection: Connection): boolean {
    const first = connection.flow.awaitsHost ? connection.queue.peek() : undefined;
    if (first === undefined || first.isPending) return false;
    return this.#deps.turn.elapsedMs - first.receivedAtMs >= connection.sessionTimeoutMs * WAIT_MAX;
  }

  #update(share: Share): void {
    const { turn } = this.#outbox;
    if (turn !== this.#turn) this.#begin(turn);
    if (share.turn === turn) return;
    const turns = turn - share.turn;
    share.turn = turn;
    const isVoid =
      share.servedTurn < this.#busySince ||
      this.#deps.turn.elapsedMs - share.servedAtMs > DEBT_EXTRA_MS + (2 * share.debt) / 1000;
    share.debt = isVoid ? 0 : Math.max(0, share.debt - turns * this.#slice);
  }

  #begin(turn: number): void {
    if (this.#turnCost === 0 || turn > this.#turn + 1) this.#busySince = turn;
    this.#turn = turn;
    const { pressure, slice } = this.#deps;
    pressure.isContended = slice > 0 && this.#deps.turn.elapsedMs < this.#contendedUntilMs;
    this.#previousWaiters = this.#waiters;
    this.#turnCost = this.#longReadsCost = this.#waiters = 0;
  }
}
