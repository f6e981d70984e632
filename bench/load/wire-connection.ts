import { encodeConnectRequest, PASSWORD_BYTES } from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { FrameCutter } from "./frame-cutter.ts";
import { type LoadSocket, openSocket } from "./load-socket.ts";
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

/** What a session is taken up again with, on the same server or another. */
export interface SessionKey {
  /** Session id and password, as they stand in the ConnectResponse. */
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

/** Who gets what arrives. Payloads lie at `start` … `end` of `bytes`, which is only theirs until the call returns. */
export interface FrameSink {
  /** The ConnectResponse. `sessionTimeoutMs` is 0 when the server refused the session. */
  opened(sessionTimeoutMs: number, session: SessionKey): void;
  frame(bytes: Buffer, start: number, end: number): void;
  /** After the last frame of one read: the moment to write what the frames asked for. */
  turnEnd(): void;
  /** The connection is gone; `error` is undefined when the server closed it in order. */
  closed(error: Error | undefined): void;
}

/**
 * A connection written for speed: reads go into one buffer that is used again, frames are cut in place, and writes are
 * the caller's, one per turn. It opens a session at once, or takes one up again.
 */
export class WireConnection {
  readonly #socket: LoadSocket;
  readonly #sink: FrameSink;
  #isOpen = false;
  #unsent: Uint8Array[] = [];

  /** @param resume a session to go on with, and the last zxid that it has seen */
  constructor(
    port: number,
    sink: FrameSink,
    resume?: { readonly key: SessionKey; readonly lastZxid: bigint },
  ) {
    this.#sink = sink;
    const frames = new FrameCutter((bytes, at, end) => {
      if (this.#isOpen) sink.frame(bytes, at + LENGTH, end);
      else this.#open(bytes, at + LENGTH);
    });
    this.#socket = openSocket(port, {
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

  /** Ends the connection without a word; the session stays on the server until it expires. */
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
