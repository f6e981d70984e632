import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import type { Writable } from "node:stream";
import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import { USES_NODE_INTERNALS } from "../../base/node-internals.ts";
import { type OutputCopies, type OutputCopy, SLICE_BYTES } from "./output-copies.ts";

const LENGTH_BYTES = 4;

/** A connection inside the process has no TCP options. */
type RecordSocket = Writable & Partial<Pick<Socket, "setNoDelay">>;

/**
 * Writes frames to a client's encrypted socket, one TLS record at a time.
 *
 * Each frame begins a record, as with Apache. Its C client reads one frame and then polls its socket. It never asks
 * OpenSSL for bytes that are already decrypted, so a second frame in the same record stays unread until the connection
 * times out. That costs a system call per frame. Clients that pack several frames into one record themselves, such as
 * Java's and ours, read from a stream and get packed replies.
 */
export class RecordWriter {
  readonly #socket: RecordSocket;
  readonly #copies: OutputCopies;
  readonly #released: () => void;
  /** The copies whose last slice has not been written yet, oldest first. */
  readonly #held = new Fifo<OutputCopy>();
  #heldBytes = 0;
  #packs = false;
  /** The bytes that are missing from the frame that the client is sending. */
  #frameBytesLeft = 0;

  /** @param released is called when {@link heldBytes} has fallen */
  constructor(socket: RecordSocket, copies: OutputCopies, released: () => void) {
    this.#socket = socket;
    this.#copies = copies;
    this.#released = released;
    // With `_writev` the stream would join the writes that wait.
    Object.assign(socket, { _writev: null });
  }

  /** The size of the copies that this connection keeps in memory, including their slices that have been sent. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Notes a record of the client, or a part of one. */
  received(record: Buffer): void {
    if (this.#packs) return;
    // After a split length, the ends of frames are unknown. A record for each frame suits every client.
    const length = record.length < LENGTH_BYTES ? Number.POSITIVE_INFINITY : frameEnd(record, 0);
    this.#frameBytesLeft = (this.#frameBytesLeft || length) - record.length;
    this.#packs = this.#frameBytesLeft < 0;
  }

  /** Writes whole frames. Their memory may be reused at once. */
  write(frames: Uint8Array): void {
    if (this.#socket.destroyed) return;
    if (this.#packs || frameEnd(frames, 0) >= frames.length) this.#write(frames);
    else
      for (let at = 0; at < frames.length; at = frameEnd(frames, at))
        this.#write(frames.subarray(at, frameEnd(frames, at)));
  }

  /** Releases the copies of a socket that has been destroyed. */
  discard(): void {
    while (this.#held.length > 0) this.#releaseOldest();
  }

  #write(bytes: Uint8Array): void {
    const socket = this.#socket;
    // The first slice has the reply's header, which differs between clients. An idle socket encrypts it at once.
    const first = bytes.length > SLICE_BYTES ? bytes.subarray(0, SLICE_BYTES) : bytes;
    // Nagle's algorithm joins the slices into full segments, which makes a fan-out about 15 % faster.
    if (first !== bytes) socket.setNoDelay?.(false);
    socket.write(USES_NODE_INTERNALS && socket.writableLength === 0 ? first : Buffer.from(first));
    if (first === bytes) return;
    const copy = this.#copies.acquire(bytes.subarray(SLICE_BYTES));
    this.#held.push(copy);
    this.#heldBytes += copy.length;
    for (const slice of copy.slices.slice(0, -1)) socket.write(slice);
    socket.write(copy.slices.at(-1), () => {
      this.#releaseOldest();
      if (this.#held.length === 0) socket.setNoDelay?.(true);
      this.#released();
    });
  }

  #releaseOldest(): void {
    const copy = this.#held.shift();
    if (copy === undefined) return;
    this.#heldBytes -= copy.length;
    invariant(this.#held.length > 0 === this.#heldBytes > 0, "the held bytes contradict the held copies");
    this.#copies.release(copy);
  }
}

function frameEnd(bytes: Uint8Array, at: number): number {
  const length = (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  return at + LENGTH_BYTES + (length >>> 0);
}
