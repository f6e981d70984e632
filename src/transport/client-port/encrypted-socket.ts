import type { Socket } from "node:net";
import { readDecrypted } from "../sockets/decrypted-reader.ts";
import { type DeliveringSocket, isShuttingDown, type OnBytes } from "./client-socket.ts";
import type { OutputCopies } from "./output-copies.ts";
import { RecordWriter } from "./record-writer.ts";

/** A client's TLS socket after its handshake. It runs on the main thread or on an I/O thread. */
export class EncryptedSocket implements DeliveringSocket {
  readonly copiesWrites = true;
  readonly #secure: Socket;
  readonly #tcp: Socket | undefined;
  readonly #records: RecordWriter;
  #released: () => void = () => {};

  /** @param tcp the socket below, because only that can be reset */
  constructor(secure: Socket, copies: OutputCopies, tcp?: Socket) {
    this.#secure = secure;
    this.#tcp = tcp;
    this.#records = new RecordWriter(secure, copies, () => this.#released());
    secure.on("close", () => this.#records.discard());
  }

  get remotePort(): number | undefined {
    return this.#secure.remotePort;
  }

  get writableLength(): number {
    return this.#secure.writableLength;
  }

  get heldBytes(): number {
    return this.#records.heldBytes;
  }

  get destroyed(): boolean {
    return this.#secure.destroyed;
  }

  deliverTo(onBytes: OnBytes, released: () => void): this {
    this.#released = released;
    readDecrypted(this.#secure, (bytes) => {
      this.#records.received(bytes);
      onBytes(bytes);
    });
    return this;
  }

  /** Writes whole frames. */
  write(frames: Uint8Array): boolean {
    this.#records.write(frames);
    return !this.#secure.writableNeedDrain;
  }

  writeUnframed(bytes: Uint8Array): boolean {
    return this.#secure.write(bytes);
  }

  pause(): void {
    this.#secure.pause();
  }

  resume(): void {
    this.#secure.resume();
  }

  end(): void {
    this.#secure.end();
  }

  destroySoon(): void {
    this.#secure.destroySoon();
  }

  destroy(): void {
    this.#secure.destroy();
    this.#records.discard();
  }

  resetAndDestroy(): void {
    if (!this.destroyed && !isShuttingDown(this.#secure) && this.#tcp?.destroyed === false)
      this.#tcp.resetAndDestroy();
    this.destroy();
  }

  on(event: string, listener: (error: Error) => void): this {
    this.#secure.on(event, listener);
    return this;
  }

  once(event: string, listener: () => void): void {
    this.#secure.once(event, listener);
  }

  off(event: string, listener: () => void): this {
    this.#secure.off(event, listener);
    return this;
  }
}
