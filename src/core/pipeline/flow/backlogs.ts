import { invariant } from "../../../base/invariant.ts";
import { BACKLOG_BYTES_MIN } from "../../../protocol/flow-control.ts";
import type { Connection } from "../connections/connection.ts";
import type { Outbox } from "../replies/outbox.ts";
import type { Turn } from "../turn.ts";
import type { BackPressure } from "./back-pressure.ts";
import { Backlog } from "./backlog.ts";

/** The most that all backlogs hold together. One connection may use a quarter of it. */
export const BACKLOGS_BYTES_MAX: number = 32 * 1024 * 1024;
/** A backlog that fills up again within this time has not caught up with its socket. */
const REFILL_MS = 500;

/**
 * Owns the backlogs of a server (docs/internals/flow-control.md). Whatever delays a connection, its socket is read
 * until its backlog is full, so that its pings and its close are seen.
 */
export class Backlogs {
  /** The connections whose backlog may run in the next turn. */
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
    this.#bytesMax = Math.min(bufferBytesMax, BACKLOGS_BYTES_MAX);
  }

  /** The memory that all backlogs take. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether the connection's next frame has to wait, whatever it is. */
  delays(connection: Connection): boolean {
    if (this.#obstacle(connection) !== undefined) return true;
    return connection.phase === "open" && (connection.flow.awaitsHost || this.isEarly(connection));
  }

  #obstacle(connection: Connection): "stop" | "handshake" | "window" | undefined {
    const { backlog, flow, phase } = connection;
    if (flow.service === "leaving" && !backlog?.accepted) return "stop";
    if (phase === "open") return this.#pressure.hasRoom(connection) ? undefined : "window";
    // The first frame is the handshake itself.
    return phase === "handshake" ? undefined : "handshake";
  }

  /** Whether the connection's next frame was sent before the client had the reply to its handshake. */
  isEarly({ backlog, phase, openedTurn }: Connection): boolean {
    if (backlog !== undefined) return backlog.kind === "early";
    return phase !== "open" || openedTurn === this.#outbox.turn;
  }

  /** Appends a frame to the connection's backlog. */
  add(connection: Connection, frame: Uint8Array): Backlog {
    const nowMs = this.#turn.elapsedMs;
    const backlog = (connection.backlog ??= new Backlog(
      this.isEarly(connection) ? "early" : "ordinary",
      nowMs,
    ));
    const before = backlog.bytes;
    backlog.push(frame, nowMs);
    backlog.arrivalTurn = this.#outbox.turn;
    this.#bytes += backlog.bytes - before;
    this.update(connection);
    return backlog;
  }

  /** Returns frames to the front of the backlog, when the role that has taken them ends. */
  putBack(connection: Connection, frames: readonly Uint8Array[]): void {
    const later = connection.backlog;
    this.drop(connection);
    for (const frame of [...frames, ...(later ?? [])]) this.add(connection, frame);
  }

  /** Removes the first frame. Call {@link update} after the last one. */
  shift(connection: Connection): void {
    const { backlog } = connection;
    // The frame may have closed the connection.
    if (backlog === undefined) return;
    const before = backlog.bytes;
    backlog.shift(this.#turn.elapsedMs);
    this.#bytes += backlog.bytes - before;
    if (backlog.length === 0) this.drop(connection);
  }

  drop(connection: Connection): void {
    this.#bytes -= connection.backlog?.bytes ?? 0;
    connection.backlog = undefined;
    if (!connection.flow.awaitsHost) connection.flow.waitFor("none");
  }

  /** The client has stayed for the reply to its handshake, so the frames behind that may run. */
  confirmEarly(backlog: Backlog): void {
    invariant(backlog.kind === "early", "the backlog is not early");
    backlog.kind = "ordinary";
  }

  /** A client limit has refused the first frame. */
  limit(backlog: Backlog): void {
    invariant(backlog.kind === "ordinary", "the backlog cannot become limited");
    backlog.kind = "limited";
  }

  /** A leaving connection completes the requests that wait for its handshake, an election or a client limit. */
  setLeaving(connection: Connection, isLeaving: boolean, isHeld = false): void {
    const { backlog, flow } = connection;
    if (flow.service === "ended") return;
    if (backlog !== undefined && isLeaving !== (flow.service === "leaving"))
      backlog.accepted = isLeaving && (isHeld || backlog.kind !== "ordinary") ? backlog.length : 0;
    flow.setLeaving(isLeaving);
    this.update(connection);
  }

  /** Takes over the backlog of a connection from the member's previous role, whose allowances have ended with it. */
  adopt({ backlog }: Connection): void {
    this.#bytes += backlog?.bytes ?? 0;
    if (backlog?.kind !== "limited") return;
    backlog.kind = "ordinary";
    backlog.firstRequest = undefined;
  }

  /** For how long more has been arriving than the connection's backlog can hold, or 0. */
  overflowMs({ backlog, isReadingPaused }: Connection): number {
    return isReadingPaused && backlog !== undefined ? this.#turn.elapsedMs - backlog.fullSinceMs : 0;
  }

  /** Pauses or resumes the socket, and schedules the backlog. Call it whenever a reason to wait may have changed. */
  update(connection: Connection): void {
    const { backlog, flow } = connection;
    if (this.#isFull(connection) !== connection.isReadingPaused) this.#toggleReading(connection);
    if (backlog === undefined || flow.awaitsHost) return;
    // The host's report reveals a client that has given its handshake up, whose early frames must not run.
    if (backlog.kind === "early" && connection.phase === "open") this.#pressure.awaitOutput(connection);
    else flow.waitFor(this.#obstacle(connection) ?? (backlog.kind === "limited" ? "limit" : "ready"));
    if (flow.wait === "ready") {
      this.ready.add(connection);
      this.#outbox.wantsTurn = true;
    }
  }

  /** Requests in flight count when memory is short, or each of thousands of writers could add a megabyte to its own. */
  #isFull(connection: Connection): boolean {
    const bytes = connection.backlog?.bytes ?? 0;
    if (bytes + connection.requestBytes <= BACKLOG_BYTES_MIN) return false;
    if (bytes >= this.#bytesMax / 4) return true;
    const isShort = this.#bytes >= this.#bytesMax || this.#pressure.isOutOfMemory;
    return isShort && (bytes > 0 || this.delays(connection));
  }

  #toggleReading(connection: Connection): void {
    const { backlog, isReadingPaused } = connection;
    const nowMs = this.#turn.elapsedMs;
    this.#outbox.setReading(connection, !isReadingPaused);
    if (backlog === undefined) return;
    if (isReadingPaused) backlog.roomSinceMs = nowMs;
    else if (nowMs - backlog.roomSinceMs > REFILL_MS) backlog.fullSinceMs = nowMs;
  }
}
