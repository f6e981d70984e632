// Input: handshakes that negotiate moves, the frames of those connections, the clock, and the server's stop.
// Output: notices that tell each client its position and its lease. Arriving sessions go to `arrivals.ts`.

import { Fifo } from "../../../base/fifo.ts";
import { invariant } from "../../../base/invariant.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import {
  DeclineReason,
  declinedBecause,
  MOVE_LEASE,
  MoveIntent,
  MoveNotice,
  writeMoveNotice,
} from "../../../protocol/move-wire.ts";
import type { SessionId } from "../../../protocol/session-id.ts";
import { WatchSet } from "../../../protocol/watch-set.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { Journal } from "../../move/journal.ts";
import { Declined } from "../../move/replay.ts";
import type { Connection, Request } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import { Arrivals } from "./arrivals.ts";
import { forbidMove } from "./forbid-move.ts";
import { Heartbeats } from "./heartbeats.ts";
import { type Arrival, MoveState } from "./move-state.ts";

const NEVER = Number.POSITIVE_INFINITY;
/** How often a busy client gets a new lease, as a fraction of its session timeout. */
const LEASE_INTERVAL = 1 / 12;
/** How often idle clients are told their position. Above 250 clients, the interval is 1 ms per client. */
const POSITION_INTERVAL_MS = 250;
/** They are also told when this part of the journal has been written since. */
const JOURNAL_TURNOVER = 1 / 4;

/** The server's side of moving sessions (decision 51). */
export class SessionMoves {
  readonly #context: Context;
  readonly #journal: Journal | undefined;
  readonly #arrivals: Arrivals | undefined;
  readonly #heartbeats: Heartbeats;
  /** The connections whose fence has not been applied, in the order of their fences. */
  readonly #fenced = new Fifo<Connection>();
  /** A connection may probe only once, so that it cannot stay open without a session. */
  readonly #probed = new WeakSet<Connection>();
  /** Whether a connection may have negotiated moves. */
  #hasClients = false;
  #isStopping = false;
  #told = { zxid: ZXID_ZERO, journalBytes: 0, nextMs: 0 };

  constructor(context: Context) {
    const { database, provided } = context;
    this.#context = context;
    this.#heartbeats = new Heartbeats(context);
    if (provided.offersMoves !== true || provided.recordsMoves !== true) return;
    database.journal ??= new Journal(database.tree, database.sessions.keys(), database.budget.bufferBytesMax);
    this.#journal = database.journal;
    this.#arrivals = new Arrivals(context, database.journal);
  }

  get nextDeadline(): number {
    if (this.#arrivals === undefined) return NEVER;
    if (!this.#hasClients) return this.#arrivals.nextDeadline;
    const positionsMs =
      this.#context.database.lastProcessedZxid > this.#told.zxid ? this.#told.nextMs : NEVER;
    return Math.min(positionsMs, this.#heartbeats.nextDeadline, this.#arrivals.nextDeadline);
  }

  /** An Apache leader checks who owns a session in another thread than it changes the owner. */
  get #isOffering(): boolean {
    return this.#journal !== undefined && this.#context.offersBulkWrites;
  }

  /** Takes what a handshake asks for. Returns the reason to reject it, if any. */
  negotiate(connection: Connection, intent: MoveIntent): string | undefined {
    connection.move = null;
    if (intent === MoveIntent.none) return undefined;
    if (intent === MoveIntent.move && !this.#isOffering) {
      // After a bare close, the client would keep trying this server.
      const { unavailable } = DeclineReason;
      writeMoveNotice(this.#context.outbox.writer(connection), MoveNotice.declined, ZXID_ZERO, unavailable);
      return `this server ${declinedBecause(unavailable)}`;
    }
    if (this.#journal === undefined) return undefined;
    // Under an Apache leader the session gets no position, so it can move only once that leader is replaced.
    this.#hasClients = true;
    connection.move = new MoveState(intent);
    if (intent !== MoveIntent.move) return undefined;
    connection.move.arrival = { watches: new WatchSet(), requests: [], resume: undefined, bytes: 0 };
    return undefined;
  }

  /** Tells a client whose own server is silent whether its session could move here. Its handshake may follow. */
  replyToProbe(connection: Connection): void {
    const { connections, outbox } = this.#context;
    const canTake = this.#isOffering && !this.#isStopping && !this.#heartbeats.isCutOff;
    if (!canTake || this.#probed.has(connection)) connections.close(connection);
    else writeMoveNotice(outbox.writer(connection), MoveNotice.ready, this.#journal!.after, 0);
    this.#probed.add(connection);
  }

  /** Takes the request with which a handshake enters the history. */
  awaitFence(connection: Connection, fence: Request): void {
    if (connection.move === null) return;
    connection.move.fence = fence;
    this.#fenced.push(connection);
  }

  /**
   * Closes the session's connection before a handshake makes this server its owner again. Otherwise the leader would
   * accept writes that were still waiting there, although the client has had them executed elsewhere.
   */
  reclaim(id: SessionId, by?: Connection): void {
    const { connections, sessions } = this.#context;
    const previous = connections.byId.get(sessions.get(id)?.connection ?? 0);
    if (previous === undefined || (previous.move === null && previous.inbox === undefined)) return;
    // An ordinary handshake may be another program's, from which this one must not take the session back unnoticed.
    if (by === undefined || by.move?.intent === MoveIntent.move) connections.close(previous);
    else connections.disconnect(previous);
  }

  /** Takes over the connections of the member's previous role. */
  adopt(connections: readonly Connection[]): void {
    for (const connection of connections) {
      const { move } = connection;
      if (move === null) continue;
      this.#hasClients = true;
      move.isMovable &&= this.#isOffering;
      if (this.#journal === undefined || (!this.#isOffering && move.arrival !== undefined))
        forbidMove(this.#context.outbox, connection);
      if (move.fence !== undefined) this.#fenced.push(connection);
      if (move.arrival !== undefined) this.#arrivals?.add(connection, move.arrival);
    }
  }

  /** Sees each request of a connection that has negotiated moves. Returns true if it is not to be executed. */
  intercepts(connection: Connection, move: MoveState, frame: Uint8Array): boolean {
    if (move.arrival !== undefined) {
      this.#arrive(connection, move, move.arrival, frame);
      return true;
    }
    const nowMs = this.#context.turn.elapsedMs;
    if (nowMs >= move.leaseDueMs && this.#isReady(connection, move) && !this.#keepsSilence(connection)) {
      const { confirmedMs, timeoutMs } = connection.session!;
      move.leaseDueMs = nowMs + timeoutMs * LEASE_INTERVAL;
      const leaseMs = Math.max(0, Math.floor(confirmedMs + timeoutMs * MOVE_LEASE - nowMs));
      this.#tell(connection, move, MoveNotice.position, leaseMs);
    }
    return false;
  }

  /** A session needs its lease to leave a member that is cut off, but a notice must not end a wait that has begun. */
  #keepsSilence(connection: Connection): boolean {
    return connection.requestBytes > 0 && this.#heartbeats.isCutOff;
  }

  /** A local session can move once its upgrade is committed. */
  #isReady({ phase, session }: Connection, move: MoveState): boolean {
    if (move.isMovable) return true;
    if (phase !== "open" || move.isForbidden || move.fence !== undefined || move.arrival !== undefined)
      return false;
    return (
      this.#isOffering && session?.isLocal === false && this.#context.database.sessions.has(session.id.key)
    );
  }

  #tell(connection: Connection, move: MoveState, notice: MoveNotice, value: number): void {
    const { database, outbox } = this.#context;
    const isNew = !move.isMovable;
    move.isMovable = true;
    move.toldZxid = database.lastProcessedZxid;
    writeMoveNotice(outbox.writer(connection), notice, move.toldZxid, value);
    if (isNew) this.#heartbeats.send(connection);
    if (isNew && this.#isStopping) writeMoveNotice(outbox.writer(connection), MoveNotice.leave, ZXID_ZERO, 0);
  }

  /** Continues the connections whose fence has been applied. Call it after each input, outside of any txn. */
  resume(): void {
    if (!this.#hasClients) return;
    for (let next = this.#fenced.peek(); next !== undefined; next = this.#fenced.peek()) {
      const move = next.move!;
      const { result } = move.fence!;
      if (result === null && next.phase !== "closed") break;
      this.#fenced.shift();
      move.fence = undefined;
      // A move record fails harmlessly if the client may not read the root.
      if (result?.err !== ErrorCode.OK && result?.err !== ErrorCode.NOAUTH)
        forbidMove(this.#context.outbox, next);
      else if (next.phase === "open" && move.arrival !== undefined)
        this.#arrive(next, move, move.arrival, undefined);
      else if (this.#isReady(next, move)) this.#tell(next, move, MoveNotice.position, 0);
    }
    const journal = this.#journal;
    if (
      journal !== undefined &&
      journal.turnoverBytes - this.#told.journalBytes > journal.bytesMax * JOURNAL_TURNOVER
    )
      this.#tellPositions();
  }

  #arrive(connection: Connection, move: MoveState, arrival: Arrival, frame: Uint8Array | undefined): void {
    const { connections, outbox } = this.#context;
    const event = { kind: "sessionMoved", session: connection.sessionId, connection: connection.id } as const;
    try {
      if (this.#arrivals === undefined || move.isForbidden) throw new Declined(DeclineReason.unavailable);
      if (frame !== undefined) this.#arrivals.collect(connection, arrival, frame);
      if (arrival.resume === undefined || move.fence !== undefined) return;
      this.#arrivals.complete(connection, arrival, arrival.resume);
      move.arrival = undefined;
      this.#tell(connection, move, MoveNotice.resumed, 0);
      outbox.event({ ...event, obstacle: undefined });
    } catch (error) {
      if (error instanceof JuteError) {
        connections.closeMalformed(connection, `a move that cannot be decoded: ${error.message}`);
        return;
      }
      if (!(error instanceof Declined)) throw error;
      writeMoveNotice(outbox.writer(connection), MoveNotice.declined, ZXID_ZERO, error.reason);
      outbox.event({ ...event, obstacle: declinedBecause(error.reason) });
      connections.close(connection);
    }
  }

  tick(): void {
    this.#arrivals?.tick();
    if (this.#hasClients) this.#heartbeats.tick();
    if (this.#hasClients && this.#context.turn.elapsedMs >= this.#told.nextMs) this.#tellPositions();
  }

  /** Keeps idle clients within the other members' journals, which are short and begin anew at a restart. */
  #tellPositions(): void {
    const { connections, database, turn } = this.#context;
    const zxid: Zxid = database.lastProcessedZxid;
    if (zxid === this.#told.zxid) return;
    // Any notice would end the silence that makes a session leave.
    if (this.#heartbeats.isCutOff) {
      this.#told.nextMs = turn.elapsedMs + POSITION_INTERVAL_MS;
      return;
    }
    let clients = 0;
    for (const connection of connections.byId.values()) {
      const { move, repliedZxid, flow } = connection;
      if (move === null) continue;
      clients++;
      const isBehind = !move.isMovable || (zxid > move.toldZxid && zxid > repliedZxid && !flow.awaitsHost);
      if (isBehind && this.#isReady(connection, move)) this.#tell(connection, move, MoveNotice.position, 0);
    }
    this.#hasClients = clients > 0 || this.#fenced.length > 0;
    const nextMs = turn.elapsedMs + Math.max(POSITION_INTERVAL_MS, clients);
    this.#told = { zxid, journalBytes: this.#journal?.turnoverBytes ?? 0, nextMs };
  }

  /** Asks the movable sessions to leave, or `only` that of one connection. */
  announceStop(only?: Connection["id"]): void {
    const { connections, outbox } = this.#context;
    this.#isStopping ||= only === undefined;
    for (const connection of only === undefined ? connections.byId.values() : [connections.byId.get(only)]) {
      if (connection?.move?.isMovable !== true) continue;
      this.#tell(connection, connection.move, MoveNotice.position, 0);
      writeMoveNotice(outbox.writer(connection), MoveNotice.leave, ZXID_ZERO, 0);
    }
  }

  /** For the simulator and tests, after {@link resume}. @throws InvariantError */
  checkInvariants(): void {
    const { connections, database } = this.#context;
    for (const connection of this.#fenced)
      invariant(connection.move?.fence !== undefined, "a connection awaits no fence");
    for (const { move, phase } of connections.byId.values()) {
      if (move === null || phase !== "open") continue;
      invariant(this.#hasClients, "a mover gets no notices");
      invariant(move.toldZxid <= database.lastProcessedZxid, "a position is ahead of the tree");
      invariant(move.arrival === undefined || move.intent === MoveIntent.move, "an arrival without a move");
      if (!move.isMovable) continue;
      invariant(move.fence === undefined && move.arrival === undefined, "movable before the replay");
      invariant(!move.isForbidden && this.#isOffering, "movable without an offer");
    }
    this.#arrivals?.checkInvariants();
  }
}
