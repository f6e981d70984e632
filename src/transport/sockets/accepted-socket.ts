import { Buffer } from "node:buffer";
import { Socket, type SocketConstructorOpts } from "node:net";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import type { OnBytes } from "../client-port/client-socket.ts";
import { CLOSES } from "./close-queue.ts";
import { RECORD_BYTES, readDecrypted } from "./decrypted-reader.ts";
import { writeDirectly } from "./socket-descriptor.ts";

/** The size of the read buffer. All connections of a listener share it, since reads never overlap. */
const READ_BYTES = 64 * 1024;

/**
 * Makes accepted sockets read into one shared buffer. With a `data` listener each read would allocate 64 KiB and pass
 * through a stream, which is a quarter of the cost of a small request (decision 30).
 *
 * Node offers `onread` only when a socket is created, and it creates accepted sockets itself. So we move the handle of
 * the paused, accepted socket to a new socket.
 */
export class SharedReader {
  readonly buffer: Buffer = Buffer.allocUnsafeSlow(READ_BYTES);

  /**
   * @param accepted comes from a server with `pauseOnConnect` and `allowHalfOpen`, or is encrypted
   * @returns the socket to use from now on, which is already reading
   */
  adopt(accepted: Socket, onBytes: OnBytes): Socket {
    if ("encrypted" in accepted) return readDecrypted(accepted, onBytes, RECORD_BYTES);
    const owner = accepted as Socket & { _handle?: object | null };
    const handle = owner._handle;
    if (!USES_NODE_INTERNALS || handle === null || handle === undefined)
      return accepted.on("data", onBytes).resume();
    // A unified port has read the first bytes already. The next tick comes before the next read.
    if (accepted.readableLength > 0) process.nextTick(onBytes, accepted.read());
    owner._handle = null;
    // The handle is detached, so destroy() only removes the socket from the server's open connections.
    accepted.destroy();
    return new SharingSocket(handle, this.buffer, onBytes);
  }
}

/** A socket that reads into the shared buffer. */
class SharingSocket extends Socket {
  /** The file descriptor, or -1 on Windows. */
  readonly #fd: number;

  constructor(handle: object, buffer: Buffer, onBytes: OnBytes) {
    const callback = (length: number): boolean => {
      onBytes(buffer.subarray(0, length));
      return true;
    };
    // Node copies the options and sets the last three. Adding them to the copy would take most of the time of this call.
    const options = {
      handle,
      onread: { buffer, callback },
      allowHalfOpen: true,
      emitClose: false,
      autoDestroy: true,
      decodeStrings: false,
    };
    super(options as SocketConstructorOpts);
    this.#fd = (handle as { fd?: number }).fd ?? -1;
  }

  /** Writing past the stream makes an event for 1,000 watchers a fifth faster. */
  override write(chunk: Uint8Array | string, ...rest: unknown[]): boolean {
    if (rest.length > 0 || typeof chunk === "string") return super.write(chunk, ...(rest as []));
    const written = writeDirectly(this, this.#fd, chunk);
    if (written === 0) return super.write(chunk);
    return written === chunk.length || super.write(chunk.subarray(written));
  }

  /** A destroyed socket keeps its handle while it waits in the close queue, and must not start reading again. */
  override resume(): this {
    return this.destroyed ? this : super.resume();
  }

  /** The stream calls this a tick after {@link resume}, and it starts reading too. */
  override read(size?: number): unknown {
    return this.destroyed ? null : super.read(size);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    // Node does not expect bytes for a socket that is destroyed.
    (this as { _handle?: { readStop(): void } | null })._handle?.readStop();
    CLOSES.add(() => super._destroy(error, done));
  }
}
