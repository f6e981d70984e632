import { Writable } from "node:stream";
import type { NetLinkHandler, Timer } from "../../../src/base/ports.ts";
import type { ConnectionEnd, ConnectionOptions } from "../connection-end.ts";
import { remoteOf } from "../connection-end.ts";
import type { VirtualProcess } from "../virtual-process.ts";
import { TcpEndpoint, type TcpLimits } from "./tcp-endpoint.ts";

/** The default differs between versions of Node.js, and a seed must give the same run on all. */
const HIGH_WATER_MARK = 16 * 1024;

/**
 * A `net.Socket` with `allowHalfOpen`, on a simulated kernel. Node's own `Writable` queues the output, so
 * `writableLength` falls only when a whole write has entered the kernel, and the memory of a write is in use until then.
 */
export class TcpSocket extends Writable implements ConnectionEnd {
  readonly remote: string;
  readonly remotePort: number;
  readonly kernel: TcpEndpoint;
  readonly process: VirtualProcess;
  peer!: TcpSocket;
  /** Runs its events. */
  thread: Pick<Timer, "soon">;
  observeWrite = (bytes: Uint8Array): void =>
    this.#options.tap.wrote?.(this.#options.info, this.#isDialer, bytes);
  readonly #options: ConnectionOptions;
  readonly #isDialer: boolean;
  #handler: NetLinkHandler | undefined;
  #blocked: { readonly chunks: Uint8Array[]; readonly done: () => void } | undefined;
  #isPaused = false;
  #hasEnded = false;
  #isPollDue = false;

  constructor(options: ConnectionOptions, limits: TcpLimits, isDialer: boolean, gone: () => void) {
    super({ highWaterMark: HIGH_WATER_MARK, autoDestroy: false, emitClose: false });
    const { host, port } = remoteOf(options.info, isDialer);
    this.remote = `${host}:${port}`;
    this.remotePort = port;
    this.#options = options;
    this.#isDialer = isDialer;
    this.thread = this.process = options.processes[isDialer ? 0 : 1];
    const changed = (): void => (this.kernel.isFinished ? gone() : this.#pollSoon());
    this.kernel = new TcpEndpoint({ ...options, path: options.paths[isDialer ? 0 : 1], limits, changed });
  }

  attach(peer: TcpSocket): void {
    this.peer = peer;
    this.kernel.attach(peer.kernel);
  }

  adopt(handler: NetLinkHandler): void {
    this.#handler = handler;
    this.#pollSoon();
  }

  get isGone(): boolean {
    return this.kernel.isFinished;
  }

  get unacknowledgedBytes(): number {
    return this.kernel.unacknowledgedBytes;
  }

  get bufferedBytes(): number {
    return this.writableLength;
  }

  override write(bytes: Uint8Array, done?: unknown): boolean {
    if (!this.writable || this.process.isDead) return false;
    this.observeWrite(bytes);
    return super.write(bytes, done as (() => void) | undefined);
  }

  override _writev(writes: { chunk: Uint8Array }[], done: () => void): void {
    this.#blocked = { chunks: writes.map(({ chunk }) => chunk), done };
    this.#writeBlocked();
  }

  override _final(done: () => void): void {
    this.kernel.shutdown();
    done();
  }

  override _destroy(_error: Error | null, done: () => void): void {
    this.processEnded();
    done();
    this.thread.soon(() => this.#handler?.closed("the connection is closed"));
  }

  flush(): void {}

  whenDrained(callback: () => void): void {
    if (this.writableNeedDrain) this.once("drain", callback);
    else this.thread.soon(callback);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#pollSoon();
  }

  close(): void {
    this.destroySoon();
  }

  destroySoon(): void {
    if (this.writableFinished) this.destroy();
    else this.end().once("finish", () => this.destroy());
  }

  resetAndDestroy(): void {
    if (!this.destroyed) this.kernel.reset();
    this.destroy();
  }

  processEnded(): void {
    this.kernel.close();
    this.#options.tap.closed?.(this.#options.info, this.#isDialer);
  }

  powerFailed(): void {
    this.kernel.break();
    this.processEnded();
  }

  break(): void {
    this.kernel.break();
  }

  sendAgain(): void {
    this.kernel.sendAgain();
  }

  #writeBlocked(): void {
    const { chunks, done } = this.#blocked!;
    if (this.kernel.isBroken) return void this.#pollSoon();
    for (; chunks.length > 0; chunks.shift()) {
      chunks[0] = chunks[0]!.subarray(this.kernel.write(chunks[0]!));
      if (chunks[0].length > 0) return;
    }
    this.#blocked = undefined;
    done();
  }

  #pollSoon(): void {
    if (this.#isPollDue || this.destroyed || this.#handler === undefined) return;
    this.#isPollDue = true;
    this.thread.soon(() => {
      this.#isPollDue = false;
      if (!this.destroyed && !this.#isPaused && !this.#hasEnded) this.#read();
      if (this.destroyed || this.#blocked === undefined) return;
      if (this.kernel.isBroken) this.destroy();
      else if (this.kernel.isWritable) this.#writeBlocked();
    });
  }

  /** One read in each turn of the event loop, so the end comes a turn after the last bytes. */
  #read(): void {
    const { kernel } = this;
    if (kernel.unreadBytes > 0) {
      const bytes = kernel.read();
      this.#options.tap.delivered?.(this.#options.info, !this.#isDialer, bytes);
      this.#handler!.received(bytes);
      // Overwrite the buffer to expose code that keeps it after the call.
      bytes.fill(0xdd);
      this.#pollSoon();
    } else if (kernel.isBroken) this.destroy();
    else if (kernel.hasPeerClosed) {
      this.#hasEnded = true;
      // The user of a plain `NetLink` knows no half-open state.
      if (!this.emit("end")) this.destroy();
    }
  }
}
