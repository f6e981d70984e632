import { Buffer } from "node:buffer";
import { invariant } from "../../base/invariant.ts";
import type { Timer } from "../../base/ports.ts";
import type { ConnectionAdmission } from "../admission/connection-admission.ts";
import { SETUP_READS } from "../admission/read-round.ts";
import { UNCOUNTED_BYTES_MAX } from "../client-port/backlog-budget.ts";
import { type ClientSocket, isShuttingDown, type OnBytes } from "../client-port/client-socket.ts";
import { type Channel, Command, decode, Report } from "./channel.ts";
import { ReceivedBodies } from "./stored-bodies.ts";

/** A socket is not read while the main thread has yet to take this much of its input. */
export const READ_WINDOW_BYTES: number = 64 * 1024;
/** A read of this size is a whole request. Others may be parts of one, which must not need a round each. */
const REQUEST_BYTES = { min: 12, max: 1024 };

/** An I/O thread's end of the channel: it performs the main thread's calls on the sockets, and reports their events. */
export class SocketRelay {
  readonly #channel: Channel;
  readonly #timer: Pick<Timer, "soon">;
  readonly #admission: Pick<ConnectionAdmission, "round"> | undefined;
  readonly #sockets = new Map<number, RelayedSocket>();
  /** The sockets whose marked output has not all been reported as written. */
  readonly #lagging = new Set<RelayedSocket>();
  readonly #bodies = new ReceivedBodies();

  constructor(channel: Channel, timer: Pick<Timer, "soon">, admission?: Pick<ConnectionAdmission, "round">) {
    this.#channel = channel;
    this.#timer = timer;
    this.#admission = admission;
  }

  /** Relays a socket until it closes. @param read starts reading, and returns the socket */
  add(id: number, read: (onBytes: OnBytes) => ClientSocket): void {
    invariant(!this.#sockets.has(id), "two sockets have the same id");
    this.#sockets.set(
      id,
      new RelayedSocket(id, read, this.#channel, this.#admission, () => this.#sockets.delete(id)),
    );
  }

  handle(kind: number, id: number, payload: Buffer): void {
    if (kind === Command.store) this.#bodies.store(id, payload);
    else if (kind === Command.probe) {
      this.#reportProgress();
      this.#probe();
    }
    // The socket may have closed while the command was on its way.
    else if (kind === Command.writeStored)
      this.#sockets.get(id)?.handle(Command.write, this.#bodies.framesOf(payload));
    else if (kind === Command.mark) this.#mark(id);
    else this.#sockets.get(id)?.handle(kind, payload);
  }

  #mark(id: number): void {
    const socket = this.#sockets.get(id);
    socket?.mark();
    if (socket?.isLagging) this.#lagging.add(socket);
  }

  /**
   * No event shows that a part of a socket's output has been written, so each probe reports it. If it were reported only
   * with the next mark, the main thread would take old progress for a sign of life of a client that has frozen since.
   */
  #reportProgress(): void {
    for (const socket of this.#lagging) {
      socket.reportWritten();
      if (!socket.isLagging) this.#lagging.delete(socket);
    }
  }

  /** Sockets are read between two callbacks of the timer, and an end is seen one read after the bytes before it. */
  #probe(turns = 3): void {
    if (turns === 0) this.#channel.send(Report.probed, 0);
    else this.#timer.soon(() => this.#probe(turns - 1));
  }
}

class RelayedSocket {
  readonly #id: number;
  readonly #socket: ClientSocket;
  readonly #channel: Channel;
  readonly #admission: Pick<ConnectionAdmission, "round"> | undefined;
  #untakenBytes = 0;
  #setupReadsLeft = SETUP_READS;
  /** False after a large read, because the next small one may be the end of the same request. */
  #wasRequest = true;
  #awaitsRound = false;
  #isPaused = false;
  #isClosed = false;
  /** The bytes given to the socket, those for which the main thread wants a report, and those that have had it. */
  #sentBytes = 0;
  #markedBytes = 0;
  #reportedBytes = 0;

  constructor(
    id: number,
    read: (onBytes: OnBytes) => ClientSocket,
    channel: Channel,
    admission: Pick<ConnectionAdmission, "round"> | undefined,
    closed: () => void,
  ) {
    this.#id = id;
    this.#channel = channel;
    this.#admission = admission;
    const socket = (this.#socket = read((bytes) => this.#received(bytes)));
    let problem = "";
    socket.on("error", ({ message }) => void (problem = message));
    socket.on("end", () => this.#report(Report.ended));
    socket.on("drain", () => this.reportWritten());
    socket.on("close", () => {
      this.#report(Report.closed, Buffer.from(problem));
      this.#isClosed = true;
      closed();
    });
  }

  get isLagging(): boolean {
    return this.#reportedBytes < this.#markedBytes && !this.#socket.destroyed;
  }

  /** The main thread wants a report on all output so far. */
  mark(): void {
    this.#markedBytes = this.#sentBytes;
    this.reportWritten();
  }

  handle(kind: number, payload: Buffer): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    if (kind === Command.write || kind === Command.writeUnframed)
      this.#write(payload, kind === Command.write);
    else if (kind === Command.taken) {
      this.#untakenBytes -= decode<number>(payload);
      invariant(this.#untakenBytes >= 0, "the main thread has taken more than was read");
      this.#updateReading();
    } else if (kind === Command.end) socket.end();
    else if (kind === Command.destroySoon) socket.destroySoon();
    else if (kind === Command.resetAndDestroy && !isShuttingDown(socket)) socket.resetAndDestroy();
    else socket.destroy();
  }

  /** The bytes are part of a batch or of a slot, so the socket must not keep them. */
  #write(bytes: Buffer, isFramed: boolean): void {
    const socket = this.#socket;
    this.#sentBytes += bytes.length;
    if (isFramed && socket.copiesWrites === true) socket.write(bytes);
    else if (socket.writeUnframed === undefined) socket.write(Buffer.from(bytes));
    else socket.writeUnframed(Buffer.from(bytes));
  }

  /** A socket emits no `drain` for a small rest. That counts as written, or the main thread would wait for it for ever. */
  reportWritten(): void {
    const { writableLength, destroyed } = this.#socket;
    const pendingBytes = writableLength > UNCOUNTED_BYTES_MAX ? writableLength : 0;
    const bytes = Math.min(this.#markedBytes, this.#sentBytes - pendingBytes);
    if (bytes <= this.#reportedBytes || destroyed || this.#isClosed) return;
    this.#reportedBytes = bytes;
    this.#channel.sendValue(Report.written, this.#id, bytes);
  }

  #received(bytes: Buffer): void {
    this.#report(Report.received, bytes);
    this.#untakenBytes += bytes.length;
    const isRequest = bytes.length >= REQUEST_BYTES.min && bytes.length <= REQUEST_BYTES.max;
    const round = this.#admission?.round;
    if (this.#setupReadsLeft > 0) {
      // A new client's first reads wait for no round, so that it can log in and restore its watches. Reads before the
      // reply to its handshake are not counted, because a pause would hide the close of a client that gives it up.
      if (this.#sentBytes > 0) this.#setupReadsLeft--;
    } else if (round !== undefined && isRequest && this.#wasRequest && !this.#awaitsRound) {
      // While many clients connect, the others get one request in each round, or they would starve the handshakes.
      this.#awaitsRound = true;
      round.atEnd(() => {
        this.#awaitsRound = false;
        this.#updateReading();
      });
    }
    this.#wasRequest = bytes.length <= REQUEST_BYTES.max;
    this.#updateReading();
  }

  #updateReading(): void {
    const isPaused = this.#awaitsRound || this.#untakenBytes >= READ_WINDOW_BYTES;
    if (isPaused === this.#isPaused || this.#socket.destroyed) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#socket.pause();
    else this.#socket.resume();
  }

  #report(kind: number, payload?: Buffer): void {
    if (!this.#isClosed) this.#channel.send(kind, this.#id, payload);
  }
}
