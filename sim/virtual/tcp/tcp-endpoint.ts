import { type StreamEnd, type StreamOptions, VirtualStream } from "../virtual-stream.ts";

/** The limits of a connection, which apply to each direction. */
export interface TcpLimits {
  readonly bytesPerMs: number;
  readonly sendBufferBytes: number;
  readonly receiveBufferBytes: number;
}

/** A fast link sends many packets in one step, which saves events. */
const SEGMENT_MS = 20;
const PACKET_BYTES = 1460;
const READ_BYTES_MAX = 64 * 1024;

type EndpointOptions = Pick<StreamOptions, "clock" | "rng" | "path" | "giveUpMs"> & {
  readonly limits: TcpLimits;
  /** Called when a read or a write may have become possible. */
  readonly changed: () => void;
};

/** One end of a TCP connection in a Linux kernel. It works on while its process is paused, and after its exit. */
export class TcpEndpoint implements StreamEnd {
  readonly isTaking = true;
  /** Whether the connection was reset or has timed out. */
  isBroken = false;
  /** Whether the peer's close has arrived. The process sees it only after all unread bytes. */
  hasPeerClosed = false;
  /** When bytes last entered the kernel at either end. Until then the peer had a sign of life. */
  activeAtMs = 0;
  readonly #options: EndpointOptions;
  readonly #unsent = new ByteQueue();
  readonly #unread = new ByteQueue();
  #peer!: TcpEndpoint;
  #wire!: VirtualStream;
  #bytesInFlight = 0;
  #isTransmitting = false;
  #sending: "open" | "ending" | "ended" = "open";
  #isClosed = false;

  constructor(options: EndpointOptions) {
    this.#options = options;
  }

  attach(peer: TcpEndpoint): void {
    this.#peer = peer;
    const fail = (): void => this.break();
    this.#wire = new VirtualStream({ ...this.#options, to: peer, gaveUp: fail, refused: fail });
  }

  /** Linux wakes a blocked writer only when a third of the buffer is free. */
  get isWritable(): boolean {
    return this.#freeBytes >= this.#options.limits.sendBufferBytes / 3;
  }

  get unacknowledgedBytes(): number {
    return this.#unsent.length + this.#bytesInFlight;
  }

  get unreadBytes(): number {
    return this.#unread.length;
  }

  /** Whether the process has closed it, and nothing is left to deliver. */
  get isFinished(): boolean {
    return this.#isClosed && (this.isBroken || this.#peer.hasPeerClosed || this.#peer.isBroken);
  }

  get #freeBytes(): number {
    return this.#options.limits.sendBufferBytes - this.unacknowledgedBytes;
  }

  /** Copies as much as fits into the send buffer, and returns that count. */
  write(bytes: Uint8Array): number {
    const taken = Buffer.from(bytes.subarray(0, this.#freeBytes));
    this.#unsent.push(taken);
    this.#transmit();
    return taken.length;
  }

  read(): Uint8Array {
    const bytes = this.#unread.take(READ_BYTES_MAX);
    this.#peer.#transmit();
    return bytes;
  }

  /** Sends a FIN behind the send buffer. */
  shutdown(): void {
    if (this.#sending === "open") this.#sending = "ending";
    this.#transmit();
  }

  /** The send buffer is still delivered, unless input is unread or arrives later. Both cause a reset. */
  close(): void {
    this.#isClosed = true;
    if (this.#unread.length > 0) this.reset();
    else this.shutdown();
  }

  /** Discards the send buffer, and sends a RST behind the bytes in flight. */
  reset(): void {
    if (this.isBroken) return;
    this.isBroken = true;
    this.#wire.end();
    this.#options.changed();
  }

  /** Forgets the connection. The peer notices only when it sends. */
  break(): void {
    this.#wire.kill();
    this.reset();
    this.#peer.#transmit();
  }

  sendAgain(): void {
    this.#wire.sendAgain();
  }

  received(bytes: Uint8Array): boolean {
    if (this.#isClosed) this.reset();
    if (this.isBroken) return false;
    const peer = this.#peer;
    this.activeAtMs = peer.activeAtMs = this.#options.clock.now().elapsedMs;
    this.#unread.push(bytes);
    peer.#bytesInFlight -= bytes.length;
    peer.#options.changed();
    this.#options.changed();
    return true;
  }

  ended(): void {
    this.hasPeerClosed = true;
    if (this.#peer.isBroken) this.break();
    this.#peer.#options.changed();
    this.#options.changed();
  }

  #transmit(): void {
    if (this.#isTransmitting || this.isBroken) return;
    if (this.#unsent.length === 0 && this.#sending === "ending") {
      this.#sending = "ended";
      this.#wire.end();
    }
    const { clock, limits } = this.#options;
    const unreadBytes = this.#peer.isBroken ? 0 : this.#peer.unreadBytes;
    const windowBytes = limits.receiveBufferBytes - unreadBytes - this.#bytesInFlight;
    const segmentBytes = Math.max(PACKET_BYTES, Math.floor(limits.bytesPerMs * SEGMENT_MS));
    const segment = this.#unsent.take(Math.min(windowBytes, segmentBytes));
    if (segment.length === 0) return;
    this.#bytesInFlight += segment.length;
    this.#isTransmitting = true;
    clock.after(segment.length / limits.bytesPerMs, () => {
      this.#isTransmitting = false;
      if (!this.isBroken) this.#wire.write(segment);
      this.#transmit();
    });
  }
}

class ByteQueue {
  length = 0;
  readonly #chunks: Uint8Array[] = [];

  push(bytes: Uint8Array): void {
    this.#chunks.push(bytes);
    this.length += bytes.length;
  }

  take(bytesMax: number): Uint8Array {
    const parts: Uint8Array[] = [];
    for (let left = Math.min(bytesMax, this.length); left > 0;) {
      const first = this.#chunks.shift()!;
      if (first.length > left) this.#chunks.unshift(first.subarray(left));
      const part = first.subarray(0, left);
      parts.push(part);
      left -= part.length;
      this.length -= part.length;
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }
}
