import type { NetLinkHandler } from "../../src/base/ports.ts";
import { type ConnectionEnd, type ConnectionOptions, remoteOf } from "./connection-end.ts";
import type { VirtualProcess } from "./virtual-process.ts";
import { type StreamEnd, VirtualStream } from "./virtual-stream.ts";

/** One end of a connection, as the process that holds it sees it. */
export class VirtualLink implements ConnectionEnd, StreamEnd {
  readonly remote: string;
  readonly #gone: () => void;
  readonly #options: ConnectionOptions;
  readonly #isDialer: boolean;
  readonly #process: VirtualProcess;
  #handler: NetLinkHandler | undefined;
  #peer!: VirtualLink;
  #out!: VirtualStream;
  #state: "open" | "closing" | "gone" = "open";
  #isPaused = false;

  constructor(options: ConnectionOptions, isDialer: boolean, gone: () => void) {
    const { host, port } = remoteOf(options.info, isDialer);
    this.#gone = gone;
    this.#options = options;
    this.#isDialer = isDialer;
    this.#process = options.processes[isDialer ? 0 : 1];
    this.remote = `${host}:${port}`;
  }

  attach(peer: VirtualLink): void {
    const { clock, rng, paths, giveUpMs } = this.#options;
    this.#peer = peer;
    this.#out = new VirtualStream({
      clock,
      rng,
      path: paths[this.#isDialer ? 0 : 1],
      to: peer,
      giveUpMs,
      gaveUp: () => this.break("the other side does not answer"),
      refused: () => this.#rejectedByPeer(),
    });
  }

  adopt(handler: NetLinkHandler): void {
    this.#handler = handler;
    // The connection may have been reset before the process received it.
    if (this.#state !== "open") this.#reportClosed("the connection was reset");
    this.#peer.out.pump();
  }

  get out(): VirtualStream {
    return this.#out;
  }

  get isGone(): boolean {
    return this.#state === "gone";
  }

  get unacknowledgedBytes(): number {
    return this.#out.unacknowledgedBytes;
  }

  get bufferedBytes(): number {
    return this.#out.bufferedBytes;
  }

  write(bytes: Uint8Array): void {
    if (this.#state !== "open" || this.#process.isDead) return;
    this.#options.tap.wrote?.(this.#options.info, this.#isDialer, bytes);
    this.#out.write(bytes);
  }

  flush(): void {}

  whenDrained(callback: () => void): void {
    if (this.#state === "open") this.#out.whenDrained(() => this.#process.enter(callback));
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#options.clock.soon(() => this.#peer.out.pump());
  }

  close(): void {
    if (this.#state !== "open") return;
    this.#state = "closing";
    this.#out.end();
    this.#reportClosed("closed here");
  }

  destroy(): void {
    if (this.#state === "gone") return;
    const isOpen = this.#state === "open";
    // A reset may or may not overtake the data already written.
    if (isOpen && this.#options.rng.below(2) === 0) this.#out.drop();
    this.#reportClosed("closed here");
    this.#leave(isOpen);
  }

  processEnded(): void {
    if (this.#state !== "gone") this.#leave(this.#state === "open");
  }

  powerFailed(): void {
    if (this.#state === "gone") return;
    this.#out.kill();
    this.#leave(false);
  }

  break(reason: string): void {
    if (this.#state === "gone") return;
    this.#out.kill();
    this.#reportClosed(reason);
    this.#leave(false);
  }

  sendAgain(): void {
    this.#out.sendAgain();
  }

  // Implements StreamEnd for the stream that comes from the peer.

  get isTaking(): boolean {
    return this.isGone || (!this.#isPaused && (this.#handler !== undefined || this.#process.isDead));
  }

  received(bytes: Uint8Array): boolean {
    if (this.isGone || this.#process.isDead) return false;
    this.#process.enter(() => {
      if (this.#state !== "open") return;
      this.#options.tap.delivered?.(this.#options.info, !this.#isDialer, bytes);
      this.#handler?.received(bytes);
      // Overwrite the buffer to expose code that keeps it after the call.
      bytes.fill(0xdd);
    });
    return true;
  }

  ended(): void {
    this.#peer.#finished();
    if (this.#state === "gone") return;
    this.#out.kill();
    this.#reportClosed("closed by the other side");
    this.#leave(false);
  }

  /** Called when the peer has received this side's close. */
  #finished(): void {
    if (this.#state === "closing") this.#leave(false);
  }

  /** Closes this side. If `notifiesPeer` is true, the peer receives an end of stream after the pending data. */
  #leave(notifiesPeer: boolean): void {
    this.#state = "gone";
    if (notifiesPeer) this.#out.end();
    this.#options.tap.closed?.(this.#options.info, this.#isDialer);
    // Wake a writer that is blocked on this side, so that it notices the close.
    this.#options.clock.soon(() => this.#peer.out.pump());
    this.#gone();
  }

  #rejectedByPeer(): void {
    const { clock, paths } = this.#options;
    const back = paths[this.#isDialer ? 1 : 0];
    clock.after(back.delayMs(0), () => {
      if (!back.isCut) this.break("the connection was reset");
    });
  }

  #reportClosed(reason: string): void {
    const handler = this.#handler;
    this.#handler = undefined;
    if (handler === undefined) return;
    this.#options.clock.soon(() => this.#process.enter(() => handler.closed(reason)));
  }
}
