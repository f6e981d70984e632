import { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import { type BacklogBudget, UNCOUNTED_BYTES_MAX } from "../client-port/backlog-budget.ts";
import type { DeliveringSocket, OnBytes } from "../client-port/client-socket.ts";
import { type Channel, Command } from "./channel.ts";
import { type SentBodies, type StoredBody, splitAtLargeFrames } from "./stored-bodies.ts";

/** Bytes are acknowledged in steps of this size, in both directions, so that ordinary requests need no extra records. */
const ACKNOWLEDGED_BYTES_MIN = 16 * 1024;

/** What the sockets of one thread share. */
export interface RemoteContext {
  readonly channel: Channel;
  readonly bodies: SentBodies;
  readonly budget: Pick<BacklogBudget, "sharedBytes">;
  soon(callback: () => void): void;
  afterReads(callback: () => void): void;
}

/** The main thread's stand-in for a socket on an I/O thread. */
export class RemoteSocket extends EventEmitter implements DeliveringSocket {
  readonly copiesWrites = true;
  readonly remotePort: number | undefined;
  destroyed = false;
  heldBytes = 0;
  onUnread: (unreadMs: number) => boolean = () => false;
  readonly #id: number;
  readonly #context: RemoteContext;
  readonly #isEncrypted: boolean;
  /** What has arrived during a pause; null stands for the end. The thread's read window bounds it. */
  readonly #input = new Fifo<Buffer | null>();
  /** The large bodies that are pending, each with the number of bytes sent up to its end. */
  readonly #bodies = new Fifo<{ readonly body: StoredBody; readonly end: number }>();
  #onBytes: OnBytes = () => {};
  #heldChanged: () => void = () => {};
  #isPaused = false;
  #takenBytes = 0;
  /** The bytes that were sent to the thread, those whose acknowledgement was requested, and those that have it. */
  #sentBytes = 0;
  #markedBytes = 0;
  #writtenBytes = 0;

  constructor(id: number, remotePort: number | undefined, isEncrypted: boolean, context: RemoteContext) {
    super();
    this.#id = id;
    this.remotePort = remotePort;
    this.#isEncrypted = isEncrypted;
    this.#context = context;
  }

  /** It includes the bytes on their way to the thread. */
  get writableLength(): number {
    return this.#markedBytes - this.#writtenBytes;
  }

  deliverTo(onBytes: OnBytes, heldChanged: () => void): this {
    this.#onBytes = onBytes;
    this.#heldChanged = heldChanged;
    return this;
  }

  afterReads(callback: () => void): void {
    this.#context.afterReads(callback);
  }

  write(frames: Uint8Array): boolean {
    // A plain socket keeps a copy of its own, so sharing would save it nothing.
    if (this.destroyed || !this.#isEncrypted) return this.writeUnframed(frames);
    if (frames.length <= UNCOUNTED_BYTES_MAX) this.#context.bodies.write(this.#id, frames);
    else {
      let end = this.#sentBytes;
      for (const part of splitAtLargeFrames(frames)) this.#writePart(part, (end += part.length));
    }
    return this.#sent(frames.length);
  }

  #writePart(frames: Uint8Array, end: number): void {
    const body = this.#context.bodies.write(this.#id, frames);
    if (body !== undefined && body.length > UNCOUNTED_BYTES_MAX) {
      this.#bodies.push({ body, end });
      this.heldBytes += body.length;
      if (++body.users > 1) this.#context.budget.sharedBytes += body.length;
    }
  }

  writeUnframed(bytes: Uint8Array): boolean {
    if (this.destroyed) return false;
    this.#context.channel.send(Command.writeUnframed, this.#id, bytes);
    return this.#sent(bytes.length);
  }

  #sent(bytes: number): boolean {
    this.#sentBytes += bytes;
    if (this.#sentBytes - this.#markedBytes >= ACKNOWLEDGED_BYTES_MIN) {
      this.#markedBytes = this.#sentBytes;
      this.#command(Command.mark);
    }
    return this.writableLength <= UNCOUNTED_BYTES_MAX;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#input.length > 0) this.#context.soon(() => this.#deliverKept());
  }

  end(): void {
    this.#command(Command.end);
  }

  destroySoon(): void {
    this.#command(Command.destroySoon);
  }

  destroy(): void {
    this.#command(Command.destroy);
    this.#discard();
  }

  resetAndDestroy(): void {
    this.#command(Command.resetAndDestroy);
    this.#discard();
  }

  #command(kind: number): void {
    if (!this.destroyed) this.#context.channel.send(kind, this.#id);
  }

  // The thread's reports

  /** @param bytes null for the end of the input */
  received(bytes: Buffer | null): void {
    if (this.destroyed) return;
    if (!this.#isPaused && this.#input.length === 0) {
      this.#deliver(bytes);
      return;
    }
    this.#input.push(bytes && Buffer.from(new Uint8Array(bytes).buffer));
    this.#hold(bytes?.length ?? 0);
  }

  written(bytes: number): void {
    if (this.destroyed) return;
    invariant(bytes <= this.#markedBytes, "a thread has written more than it was given");
    this.#writtenBytes = Math.max(this.#writtenBytes, bytes);
    while (this.#bodies.length > 0 && this.#bodies.peek()!.end <= bytes) this.#releaseBody();
    this.#heldChanged();
    if (this.writableLength === 0) this.emit("drain");
  }

  closed(problem: string): void {
    this.#discard();
    if (problem !== "") this.emit("error", new Error(problem));
    this.emit("close");
  }

  /** Delivers the kept bytes in one read, like a socket. During admission, each read waits for a round. */
  #deliverKept(): void {
    while (!this.#isPaused && this.#input.length > 0) {
      const parts: Buffer[] = [];
      while (this.#input.peek()) parts.push(this.#input.shift()!);
      const bytes = parts.length > 0 ? Buffer.concat(parts) : this.#input.shift()!;
      this.#hold(-(bytes?.length ?? 0));
      this.#deliver(bytes);
    }
  }

  #deliver(bytes: Buffer | null): void {
    if (bytes === null) {
      this.emit("end");
      return;
    }
    this.#takenBytes += bytes.length;
    if (this.#takenBytes >= ACKNOWLEDGED_BYTES_MIN) {
      this.#context.channel.sendValue(Command.taken, this.#id, this.#takenBytes);
      this.#takenBytes = 0;
    }
    this.#onBytes(bytes);
  }

  #hold(bytes: number): void {
    const wasCounted = this.heldBytes > UNCOUNTED_BYTES_MAX;
    this.heldBytes += bytes;
    if (wasCounted || this.heldBytes > UNCOUNTED_BYTES_MAX) this.#heldChanged();
  }

  #releaseBody(): void {
    const { body } = this.#bodies.shift()!;
    invariant(body.users > 0, "a stored body is released twice");
    this.heldBytes -= body.length;
    if (--body.users > 0) this.#context.budget.sharedBytes -= body.length;
  }

  #discard(): void {
    this.destroyed = true;
    while (this.#bodies.length > 0) this.#releaseBody();
    this.#input.drain();
    this.heldBytes = 0;
  }
}
