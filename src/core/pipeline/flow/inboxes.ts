import { invariant } from "../../../base/invariant.ts";
import { INBOX_BYTES_MIN } from "../../../protocol/flow-control.ts";
import { intAt } from "../../../protocol/move-wire.ts";
import { OpCode } from "../../../protocol/opcode.ts";
import { type Connection, REQUEST_HEADER_BYTES } from "../connections/connection.ts";
import type { Outbox } from "../replies/outbox.ts";
import type { Turn } from "../turn.ts";
import type { BackPressure } from "./back-pressure.ts";
import { Inbox } from "./inbox.ts";

/** The most that all inboxes hold together. One connection may use a quarter of it. */
export const INBOXES_BYTES_MAX: number = 32 * 1024 * 1024;
/** An inbox that fills up again within this time has not caught up with its socket. */
const REFILL_MS = 500;

/**
 * Owns the inboxes of a server (docs/internals/flow-control.md). An *inbox* holds the frames of one connection that
 * have been read but cannot run yet. Whatever delays a connection, its socket is read until its inbox is full, so that
 * its pings and its close are seen. This class records why each inbox waits, and `Intake` runs the frames.
 */
export class Inboxes {
  /** The connections whose inbox may run in the next turn. */
  readonly ready = new Set<Connection>();
  readonly #outbox: Outbox;
  readonly #pressure: BackPressure;
  readonly #turn: Turn;
  readonly #bytesMax: number;
  #bytes = 0;

  /** @param bufferBytesMax lowers the limit on a machine with little memory */
  constructor(outbox: Outbox, pressure: BackPressure, turn: Turn, bufferBytesMax: number) {
    this.#outbox = outbox;
    this.#pressure = pressure;
    this.#turn = turn;
    this.#bytesMax = Math.min(bufferBytesMax, INBOXES_BYTES_MAX);
  }

  /** The memory that all inboxes take. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the connection's next frame has to wait, whatever it is. */
  delays(connection: Connection): boolean {
    if (this.#obstacle(connection) !== undefined) return true;
    return connection.phase === "open" && (connection.flow.awaitsHost || this.isEarly(connection));
  }

  /** Why no frame of the connection can run now, as a `Wait` of `flow-state.ts`, or undefined if one can. */
  #obstacle(connection: Connection): "stop" | "handshake" | "window" | undefined {
    const { inbox, flow, phase } = connection;
    if (flow.service === "leaving" && !inbox?.accepted) return "stop";
    if (phase === "open") return this.#pressure.hasRoom(connection) ? undefined : "window";
    // The first frame is the handshake itself.
    return phase === "handshake" ? undefined : "handshake";
  }

  /** Whether the connection's next frame was sent before the client had the reply to its handshake. */
  isEarly({ inbox, phase, openedTurn }: Connection): boolean {
    if (inbox !== undefined) return inbox.kind === "early";
    return phase !== "open" || openedTurn === this.#outbox.turn;
  }

  /** Appends a frame to the connection's inbox. */
  add(connection: Connection, frame: Uint8Array): Inbox {
    const nowMs = this.#turn.elapsedMs;
    const inbox = (connection.inbox ??= new Inbox(this.isEarly(connection) ? "early" : "ordinary", nowMs));
    const before = inbox.bytes;
    inbox.push(frame, nowMs);
    inbox.arrivalTurn = this.#outbox.turn;
    this.#bytes += inbox.bytes - before;
    this.update(connection);
    // A closeSession makes the host buffer more output for the connection, so that the requests before it can run.
    // Otherwise a client on a slow link would keep its locks until it has taken their replies.
    if (typeOf(frame) === OpCode.closeSession)
      this.#outbox.event({ kind: "outputExtended", connection: connection.id });
    return inbox;
  }

  /** Returns frames to the front of the inbox, because the member's role has ended before it has completed them. */
  putBack(connection: Connection, frames: readonly Uint8Array[]): void {
    const later = connection.inbox;
    this.drop(connection);
    for (const frame of [...frames, ...(later ?? [])]) this.add(connection, frame);
  }

  /** Removes the first frame. Call {@link update} after the last one. */
  shift(connection: Connection): void {
    const { inbox } = connection;
    // The frame may have closed the connection.
    if (inbox === undefined) return;
    const before = inbox.bytes;
    inbox.shift(this.#turn.elapsedMs);
    this.#bytes += inbox.bytes - before;
    if (inbox.length === 0) this.drop(connection);
  }

  drop(connection: Connection): void {
    this.#bytes -= connection.inbox?.bytes ?? 0;
    connection.inbox = undefined;
    if (!connection.flow.awaitsHost) connection.flow.waitFor("none");
  }

  /** Lets the frames run that were sent behind the handshake, because the client has stayed for the reply to it. */
  confirmEarly(inbox: Inbox): void {
    invariant(inbox.kind === "early", "the inbox is not early");
    inbox.kind = "ordinary";
  }

  /** Records that one of the operator's client limits delays the inbox's first frame. */
  limit(inbox: Inbox): void {
    invariant(inbox.kind === "ordinary", "the inbox cannot become limited");
    inbox.kind = "limited";
  }

  /**
   * Marks a connection that the server is about to close, for example to stop, or removes that mark. Of the frames that
   * arrive from now on, only pings run. Those in the inbox still run if they wait for the handshake, an election or a
   * client limit, but not if they wait because of overload.
   * @param isHeld whether the connection is being kept open during an election
   */
  setLeaving(connection: Connection, isLeaving: boolean, isHeld = false): void {
    const { inbox, flow } = connection;
    if (flow.service === "ended") return;
    if (inbox !== undefined && isLeaving !== (flow.service === "leaving"))
      inbox.accepted = isLeaving && (isHeld || inbox.kind !== "ordinary") ? inbox.length : 0;
    flow.setLeaving(isLeaving);
    this.update(connection);
  }

  /**
   * Takes over a connection's inbox from the member's previous role. The allowances of the client limits have ended
   * with that role, so a `limited` inbox becomes an ordinary one.
   */
  adopt({ inbox }: Connection): void {
    this.#bytes += inbox?.bytes ?? 0;
    if (inbox?.kind !== "limited") return;
    inbox.kind = "ordinary";
    inbox.firstRequest = undefined;
  }

  /** For how long frames have been arriving faster than the inbox can hold them, or 0 if the socket is being read. */
  overflowMs({ inbox, isReadingPaused }: Connection): number {
    return isReadingPaused && inbox !== undefined ? this.#turn.elapsedMs - inbox.fullSinceMs : 0;
  }

  /** Pauses or resumes the socket, and schedules the inbox. Call it whenever a reason to wait may have changed. */
  update(connection: Connection): void {
    const { inbox, flow } = connection;
    if (this.#isFull(connection) !== connection.isReadingPaused) this.#toggleReading(connection);
    if (inbox === undefined || flow.awaitsHost) return;
    // The client may have given its handshake up and closed the socket, and its early frames must not run then. They
    // wait for the host's next `outputTaken`, which shows that the connection is still open (`Intake.releaseEarly`).
    if (inbox.kind === "early" && connection.phase === "open") this.#pressure.awaitOutput(connection);
    else flow.waitFor(this.#obstacle(connection) ?? (inbox.kind === "limited" ? "limit" : "ready"));
    if (flow.wait === "ready") {
      this.ready.add(connection);
      this.#outbox.wantsTurn = true;
    }
  }

  /**
   * Whether the server must stop reading the connection's socket. One inbox may normally take a quarter of the limit
   * for all inboxes. When memory is short, a delayed connection gets only `INBOX_BYTES_MIN`, and its requests in flight
   * count towards that. Otherwise each of thousands of writers could queue a megabyte behind the one that it has in
   * flight.
   */
  #isFull(connection: Connection): boolean {
    const bytes = connection.inbox?.bytes ?? 0;
    if (bytes + connection.requestBytes <= INBOX_BYTES_MIN) return false;
    if (bytes >= this.#bytesMax / 4) return true;
    const isShort = this.#bytes >= this.#bytesMax || this.#pressure.hasTooManyRequestBytes;
    return isShort && (bytes > 0 || this.delays(connection));
  }

  #toggleReading(connection: Connection): void {
    const { inbox, isReadingPaused } = connection;
    const nowMs = this.#turn.elapsedMs;
    this.#outbox.setReading(connection, !isReadingPaused);
    if (inbox === undefined) return;
    if (isReadingPaused) inbox.roomSinceMs = nowMs;
    else if (nowMs - inbox.roomSinceMs > REFILL_MS) inbox.fullSinceMs = nowMs;
  }
}

/** The opcode of a request, which may be malformed. */
export function typeOf(frame: Uint8Array): number {
  return frame.length < REQUEST_HEADER_BYTES ? OpCode.error : intAt(frame, 4);
}
