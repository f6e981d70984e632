// Input: the frames and the closes of client connections, passed in by the host.
// Output: frames go to `sources/dispatcher.ts`, at once or from their connection's inbox. Only pings overtake.

import { EARLY_OVERFLOW_MS } from "../../../protocol/flow-control.ts";
import { intAt } from "../../../protocol/move-wire.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { operationOf } from "../../operations/index.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Dispatcher } from "../sources/dispatcher.ts";
import type { Limit } from "../stages/limit.ts";
import type { Inbox } from "./inbox.ts";
import { typeOf } from "./inboxes.ts";
import type { Liveness } from "./liveness.ts";

/** The most frames that one inbox runs in a turn. The transport reads as many from one socket. */
const FRAMES_PER_TURN = 64;
/** The time until the connections that wait for a client limit are tried again. */
const RETRY_MS = 10;
/** The shorter time that applies if the last attempt has run a frame. */
const CONTINUE_MS = 1;
/**
 * Frames that a client has sent behind its handshake are *early*. They wait at most this long for the client to stop
 * sending, which would reveal a close behind them.
 */
const EARLY_WAIT_MS = 100;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * Decides when the frames of a connection are executed (docs/internals/flow-control.md). A frame that cannot run on
 * arrival waits in its connection's *inbox*. One reason is a *client limit*, which an operator has set on the requests
 * of some clients (`stages/limit.ts`).
 */
export class Intake {
  nextDeadline: number = NEVER;
  readonly #context: Context;
  readonly #dispatcher: Dispatcher;
  readonly #limit: Limit;
  readonly #liveness: Liveness;
  /**
   * The connections that wait for a client limit. One that has run a frame moves to the end, so that they take turns.
   */
  readonly #limited = new Set<Connection>();

  constructor(context: Context, dispatcher: Dispatcher, limit: Limit, liveness: Liveness) {
    this.#context = context;
    this.#dispatcher = dispatcher;
    this.#limit = limit;
    this.#liveness = liveness;
  }

  /** Takes a frame that has just arrived. It runs at once if nothing delays it, and otherwise joins the inbox. */
  frame(connection: Connection, bytes: Uint8Array): void {
    const { inboxes, connections, turn } = this.#context;
    const type = typeOf(bytes);
    const isPing = type === OpCode.ping;
    connections.received(connection, bytes);
    if (isPing) this.#liveness.pinged(connection, intAt(bytes, 0));
    // As in Apache, an auth or SASL packet keeps the connection alive, but not its session.
    else if (type !== OpCode.auth && type !== OpCode.sasl) this.#liveness.heard(connection, "request");
    const isNext = connection.inbox === undefined && !inboxes.delays(connection);
    const mayRun = isNext || (isPing && this.#pingOvertakes(connection));
    if (mayRun && this.#dispatcher.execute(connection, bytes, turn.elapsedMs)) return;
    const inbox = inboxes.add(connection, bytes);
    if (connection.isReadingPaused) this.#liveness.paused(connection);
    // A frame that could have run, and has not, was refused by a client limit.
    if (connection.isLimited) this.#noteLimited(connection, inbox, bytes, inbox.length);
    else if (mayRun) this.#beginLimit(connection, inbox);
    else return;
    // The release of a lock must not wait for a client limit, because other clients wait for that lock. Requests keep
    // their order, so the frames before the release run now too. A release may also be stuck in the socket behind a
    // full inbox, and the limit then *sheds*: it fails the first frames to make room.
    while ((inbox.urgent > 0 || this.#limit.isShedding(connection)) && this.#runFirst(connection));
  }

  /**
   * Whether a ping may run before the frames in the inbox. It may when those frames can wait so long that the client
   * would get no reply in time, and would give up a healthy server. Overtaking is of no use if the client is not taking
   * its output.
   */
  #pingOvertakes(connection: Connection): boolean {
    const { inboxes, fairShare, pressure } = this.#context;
    if (connection.flow.wait === "client" || inboxes.isEarly(connection)) return false;
    if (connection.flow.wait === "turn") return fairShare.isOverdue(connection);
    return (connection.isLimited || connection.flow.service === "leaving") && pressure.hasRoom(connection);
  }

  /**
   * Handles the close of a connection's socket. The writes in its inbox still run, as they would if they had waited in
   * the socket. The inbox is dropped instead if its frames are early ({@link releaseEarly} has the reason), or if the
   * server was about to close the connection.
   */
  closed(connection: Connection): void {
    const { inboxes, connections } = this.#context;
    if (
      connection.inbox === undefined ||
      inboxes.isEarly(connection) ||
      connection.flow.service === "leaving"
    )
      connections.forget(connection);
    else connection.flow.socketClosed();
  }

  /**
   * Decides about the frames that the client sent behind its handshake. It is called when the host has sent the reply
   * to the handshake, and has found the connection open.
   *
   * A client whose handshake took long may have closed this connection, and written through another member since. Its
   * early writes would then take effect after its later ones. The close arrives behind those frames, so they run only
   * after a turn without further input, or after {@link EARLY_WAIT_MS}. A full inbox hides the close, because the
   * socket is not read. If that has lasted long, the server cannot know whether the client is there, and closes the
   * connection.
   */
  releaseEarly(connection: Connection): void {
    const { inboxes, connections, outbox, turn } = this.#context;
    const { inbox } = connection;
    if (inbox?.kind !== "early" || connection.phase !== "open") return;
    if (inboxes.overflowMs(connection) > EARLY_OVERFLOW_MS)
      connections.expire(connection, "it has filled its inbox while its handshake was delayed");
    else if (inbox.arrivalTurn < outbox.turn - 1 || turn.elapsedMs >= connection.openedMs + EARLY_WAIT_MS)
      inboxes.confirmEarly(inbox);
  }

  /** Runs a part of each inbox that no longer has to wait. */
  beginTurn(): void {
    const { inboxes, fairShare, outbox } = this.#context;
    outbox.wantsTurn = false;
    for (const connection of [...inboxes.ready]) {
      for (let left = FRAMES_PER_TURN; left > 0 && this.#runFirst(connection); left--)
        if (fairShare.hasFilledTurn(connection)) break;
      inboxes.ready.delete(connection);
      inboxes.update(connection);
    }
  }

  /** Retries the connections that wait for a client limit. */
  tick(): void {
    const nowMs = this.#context.turn.elapsedMs;
    if (nowMs < this.nextDeadline) return;
    let pauseMs = RETRY_MS;
    // The iteration reaches a connection again after it has been put back at the end.
    for (const connection of this.#limited) {
      if (!connection.isLimited) this.#limited.delete(connection);
      else if (this.#runFirst(connection)) {
        pauseMs = CONTINUE_MS;
        this.#limited.delete(connection);
        this.#limited.add(connection);
      } else this.#context.inboxes.update(connection);
    }
    this.nextDeadline = this.#limited.size === 0 ? NEVER : nowMs + pauseMs;
  }

  /** Whether a tick is scheduled that retries the connection. `flow-invariants.ts` checks this. */
  retries(connection: Connection): boolean {
    return this.#limited.has(connection) && this.nextDeadline !== NEVER;
  }

  /** Runs the first frame of the inbox unless it has to wait. Returns whether that frame has left the inbox. */
  #runFirst(connection: Connection): boolean {
    const { inboxes, connections, turn } = this.#context;
    const { inbox, isLimited } = connection;
    const hasEnded = connection.flow.service === "ended";
    if (inbox === undefined || inboxes.delays(connection)) return false;
    const frame = inbox.first;
    // A request's latency normally begins now. That matches Apache, which leaves a delayed request in the socket and
    // counts from reading it. The wait for a client limit is included, because the operator has asked for that delay.
    const receivedAtMs = isLimited ? inbox.firstArrivedMs : turn.elapsedMs;
    const isDropped = hasEnded && !outlivesConnection(typeOf(frame), isLimited);
    if (!isDropped && !this.#dispatcher.execute(connection, frame, receivedAtMs)) {
      if (!isLimited) this.#beginLimit(connection, inbox);
      return false;
    }
    inboxes.shift(connection);
    if (hasEnded && connection.inbox === undefined) connections.forget(connection);
    else if (connection.isReadingPaused) inboxes.update(connection);
    return true;
  }

  #beginLimit(connection: Connection, inbox: Inbox): void {
    this.#context.inboxes.limit(inbox);
    this.#limited.add(connection);
    this.nextDeadline = Math.min(this.nextDeadline, this.#context.turn.elapsedMs + RETRY_MS);
    let position = 0;
    for (const frame of inbox) this.#noteLimited(connection, inbox, frame, ++position);
  }

  /**
   * Inspects a frame that waits under a client limit, at `position` in the inbox, counted from 1. If the frame releases
   * a lock, it and all frames before it become urgent. Any other request is reported to the limit as delayed.
   */
  #noteLimited(connection: Connection, inbox: Inbox, frame: Uint8Array, position: number): void {
    const request = this.#dispatcher.peek(connection, frame);
    if (request === undefined) return;
    if (this.#limit.isRelease(request)) inbox.urgent = position;
    else this.#limit.delayed(request, connection);
  }
}

/**
 * Whether a request in the inbox still runs after its socket has closed. Reads do not, because nobody would get the
 * reply. Under a client limit, only a closeSession runs: the client could otherwise evade the limit by disconnecting,
 * but its locks must not last until the session expires.
 */
function outlivesConnection(type: number, isLimited: boolean): boolean {
  return isLimited ? type === OpCode.closeSession : operationOf(type)?.kind !== "read";
}
