import { encodeConnectRequest, PASSWORD_BYTES } from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { FrameSplitter } from "./frame-splitter.ts";
import { HandleSocket } from "./handle-socket.ts";
import { CLOSE_SESSION, LENGTH } from "./templates.ts";

/** Long enough that no session of a benchmark needs a ping. */
const SESSION_TIMEOUT_MS = 40_000;

/** Complete frame of a ConnectRequest for a new session. */
const CONNECT_FRAME: Buffer = (() => {
  const payload = encodeConnectRequest({
    protocolVersion: 0,
    lastZxidSeen: 0,
    timeOut: SESSION_TIMEOUT_MS,
    sessionId: Int64.ZERO,
    passwd: Buffer.alloc(PASSWORD_BYTES),
    readOnly: false,
  });
  const frame = Buffer.alloc(4 + payload.length);
  frame.writeInt32BE(payload.length, 0);
  payload.copy(frame, 4);
  return frame;
})();

/** The credentials for resuming a session on any server. */
export interface SessionKey {
  /** The session id and password, as encoded in the ConnectResponse. */
  readonly id: Buffer;
  readonly password: Buffer;
}

/** Offsets in the frame of a ConnectRequest and in the payload of a ConnectResponse. */
const RequestAt = { lastZxid: 8, session: 20, password: 32 };
const ResponseAt = { session: 8, password: 20 };

function resumeFrame({ id, password }: SessionKey, lastZxid: bigint): Buffer {
  const frame = Buffer.from(CONNECT_FRAME);
  frame.writeBigInt64BE(lastZxid, RequestAt.lastZxid);
  id.copy(frame, RequestAt.session);
  password.copy(frame, RequestAt.password);
  return frame;
}

/** Receives incoming frames. A payload is at `start` … `end` of `bytes`, and is valid only during the call. */
export interface FrameSink {
  /** The ConnectResponse. `sessionTimeoutMs` is 0 if the server rejected the session. */
  opened(sessionTimeoutMs: number, session: SessionKey): void;
  frame(bytes: Buffer, start: number, end: number): void;
  /** Called after the last frame of a read, so that the resulting requests can be written together. */
  turnEnd(): void;
  /** The connection has closed. `error` is undefined if the server closed it cleanly. */
  closed(error: Error | undefined): void;
}

/**
 * A connection optimized for speed: reads share one reused buffer, frames are split in place, and the caller writes
 * once per event-loop turn. It opens or resumes a session immediately.
 */
export class WireConnection {
  readonly #socket: HandleSocket;
  readonly #sink: FrameSink;
  #isOpen = false;
  #unsent: Uint8Array[] = [];

  /** @param resume the session to resume, and the last zxid that it has seen */
  constructor(
    port: number,
    sink: FrameSink,
    resume?: { readonly key: SessionKey; readonly lastZxid: bigint },
  ) {
    this.#sink = sink;
    const frames = new FrameSplitter((bytes, at, end) => {
      if (this.#isOpen) sink.frame(bytes, at + LENGTH, end);
      else this.#open(bytes, at + LENGTH);
    });
    this.#socket = new HandleSocket(port, {
      received: (bytes, count) => {
        if (frames.push(bytes, count)) sink.turnEnd();
        else this.#socket.destroy(new Error("the server announced a frame of an impossible length"));
      },
      closed: (error) => sink.closed(error),
    });
    this.#socket.write(resume === undefined ? CONNECT_FRAME : resumeFrame(resume.key, resume.lastZxid));
  }

  /** Sends the first `length` bytes. The caller may reuse its buffer at once. */
  write(bytes: Uint8Array, length = bytes.length): void {
    this.#socket.write(bytes, length);
  }

  /** Sends everything that is written in this tick together. The bytes must not change until then. */
  writeSoon(bytes: Uint8Array): void {
    if (this.#unsent.push(bytes) === 1)
      process.nextTick(() => this.write(Buffer.concat(this.#unsent.splice(0))));
  }

  /** Closes the session, so that it does not expire during a later measurement. The server closes the connection. */
  leave(): void {
    this.#socket.write(CLOSE_SESSION);
  }

  /** Breaks the connection with a TCP reset, which leaves no port in TIME_WAIT. */
  reset(): void {
    this.#socket.reset();
  }

  /** Drops the connection without closing the session, which stays on the server until it expires. */
  destroy(): void {
    this.#socket.destroy();
  }

  #open(bytes: Buffer, start: number): void {
    this.#isOpen = true;
    this.#sink.opened(bytes.readInt32BE(start + 4), {
      id: Buffer.from(bytes.subarray(start + ResponseAt.session, start + ResponseAt.session + 8)),
      password: Buffer.from(
        bytes.subarray(start + ResponseAt.password, start + ResponseAt.password + PASSWORD_BYTES),
      ),
    });
  }
}
