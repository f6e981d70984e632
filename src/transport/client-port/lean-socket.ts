import type { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import { Socket, type SocketConstructorOpts } from "node:net";
import { CLOSES } from "../sockets/close-queue.ts";
import { tryRead, tryWrite } from "../sockets/socket-descriptor.ts";
import type { TcpHandle } from "../sockets/tcp-handle.ts";
import type { ClientSocket, OnBytes } from "./client-socket.ts";
import { sliceLargeWrites, UNSLICED_BYTES_MAX } from "./sliced-writes.ts";

/**
 * No `drain` may follow so small a rest, so the buffer of a large output would never be reused. Collecting those buffers
 * takes a full garbage collection about once a second.
 */
const COPIED_REST_BYTES_MAX = 64 * 1024;

/**
 * An accepted TCP connection without Node's stream, which takes memory for each idle client and time for each
 * reset (decision 30). It gets a stream only for a write that is not completed at once.
 */
export class LeanSocket extends EventEmitter implements ClientSocket {
  /** Undefined if the peer left while the connection waited to be accepted. */
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  hasCopiedRest = false;
  writableEnded = false;
  writableFinished = false;
  readonly #handle: TcpHandle;
  readonly #fd: number;
  readonly #buffer: Buffer;
  #onBytes: OnBytes | undefined;
  #bytesRead = 0;
  #hasEnded = false;
  #isDestroyed = false;
  /** Whether the kernel has just taken only a part of the bytes that are being written. */
  #isFull = false;
  /** Queues output. Once it exists, it also closes the handle. */
  #stream: Socket | undefined;

  /** @param buffer receives each read, and may be shared with other sockets */
  constructor(handle: TcpHandle, buffer: Buffer) {
    super();
    const peer = { address: undefined, family: undefined, port: undefined };
    handle.getpeername(peer);
    this.remoteAddress = peer.address;
    this.remotePort = peer.port;
    this.#handle = handle;
    this.#fd = handle.fd;
    this.#buffer = buffer;
    handle.onread = () => this.#read();
    handle.useUserBuffer(buffer);
  }

  get destroyed(): boolean {
    return this.#isDestroyed || this.#stream?.destroyed === true;
  }

  get writableLength(): number {
    return this.#stream?.writableLength ?? 0;
  }

  /** Starts reading. */
  deliverTo(onBytes: OnBytes): this {
    this.#onBytes = onBytes;
    this.resume();
    return this;
  }

  pause(): void {
    if (!this.destroyed) this.#handle.readStop();
  }

  resume(): void {
    if (!this.destroyed && !this.#hasEnded) this.#handle.readStart();
  }

  writeAtOnce(bytes: Uint8Array): number {
    // The descriptor of a destroyed socket may belong to something else by now.
    const isDirect = !this.destroyed && this.writableLength === 0 && bytes.length <= UNSLICED_BYTES_MAX;
    const written = isDirect ? tryWrite(this.#fd, bytes) : 0;
    this.#isFull = written > 0 && written < bytes.length;
    return written;
  }

  write(bytes: Uint8Array): boolean {
    if (this.destroyed) return false;
    const written = this.#isFull ? 0 : this.writeAtOnce(bytes);
    const restBytes = bytes.length - written;
    this.hasCopiedRest = this.#isFull && restBytes <= COPIED_REST_BYTES_MAX;
    this.#isFull = false;
    if (restBytes === 0) return true;
    this.#stream ??= this.#openStream();
    const rest = bytes.subarray(written);
    return this.#stream.write(this.hasCopiedRest ? new Uint8Array(rest) : rest);
  }

  destroy(): void {
    if (this.destroyed) return;
    this.pause();
    this.#isDestroyed = true;
    if (this.#stream !== undefined) this.#stream.destroy();
    else CLOSES.add(() => this.#handle.close(() => this.emit("close")));
  }

  destroySoon(): void {
    if (this.#stream === undefined) this.destroy();
    else this.#stream.destroySoon();
    this.writableEnded = true;
  }

  /** Closes the sending side after the queued output. The stream's own `end` would close the reading side too. */
  end(): void {
    if (this.destroyed) return;
    const stream = (this.#stream ??= this.#openStream());
    this.writableEnded = true;
    stream.write("", (error) => error || stream._final(() => void (this.writableFinished = true)));
  }

  resetAndDestroy(): void {
    if (this.destroyed) return;
    this.#stream ??= this.#openStream();
    this.#stream.resetAndDestroy();
  }

  #read(): void {
    // Node passes the result of a read through memory that only its own code can reach, but it also counts the bytes.
    const { bytesRead } = this.#handle;
    const length = bytesRead - this.#bytesRead;
    this.#bytesRead = bytesRead;
    if (length > 0) this.#onBytes?.(this.#buffer.subarray(0, length));
    else if (!this.destroyed) this.#findOutWhyEmpty();
  }

  /** A read without bytes means that none are there yet, or that the connection is over. Another read tells which. */
  #findOutWhyEmpty(): void {
    let length: number | undefined;
    try {
      length = tryRead(this.#fd, this.#buffer);
    } catch (error) {
      this.destroy();
      this.emit("error", error);
      return;
    }
    if (length === undefined) return;
    if (length > 0) {
      // Node stops after a short read from a peer that has hung up, even if bytes are left. We would miss the end.
      this.resume();
      this.#onBytes?.(this.#buffer.subarray(0, length));
      return;
    }
    this.pause();
    this.#hasEnded = true;
    this.emit("end");
  }

  #openStream(): Socket {
    const handle = this.#handle;
    const stream = new Socket({
      handle,
      readable: false,
      allowHalfOpen: true,
    } as unknown as SocketConstructorOpts);
    // The stream has put its own reader in the place of ours.
    handle.onread = () => this.#read();
    sliceLargeWrites(stream);
    stream.on("drain", () => this.emit("drain"));
    stream.on("error", (error) => this.emit("error", error));
    stream.on("close", () => this.emit("close"));
    return stream;
  }
}
