import type { NetLink, NetLinkHandler, Rng } from "../../src/base/ports.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import type { VirtualPath } from "./virtual-path.ts";
import type { VirtualProcess } from "./virtual-process.ts";
import { type StreamEnd, VirtualStream } from "./virtual-stream.ts";

/** The endpoints of a connection. */
export interface LinkEndpoints {
  /** Connections are numbered from 1 in the order in which they were opened. */
  readonly id: number;
  /** Machine that dialed. */
  readonly from: string;
  /** Machine and port that were dialed. */
  readonly to: string;
  readonly port: number;
}

/** Observes network traffic without changing it. */
export interface NetworkTap {
  opened?(connection: LinkEndpoints): void;
  /** Called for each write by either side. */
  wrote?(connection: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void;
  /** Called when bytes reach the other process. `bytes` is valid only during the call. */
  delivered?(connection: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void;
  /** Called when one side has closed or lost the connection. */
  closed?(connection: LinkEndpoints, atDialer: boolean): void;
}

export interface ConnectionOptions {
  readonly info: LinkEndpoints;
  readonly clock: VirtualClock;
  readonly rng: Rng;
  readonly tap: NetworkTap;
  readonly giveUpMs: number;
  /** The path from the dialer to the acceptor, and the return path. */
  readonly paths: readonly [VirtualPath, VirtualPath];
  readonly processes: readonly [VirtualProcess, VirtualProcess];
  readonly over: (connection: VirtualConnection) => void;
}

/** A connection between two machines. Each end may learn late, or never, that the other end has closed. */
export class VirtualConnection {
  readonly info: LinkEndpoints;
  readonly dialer: VirtualLink;
  readonly acceptor: VirtualLink;
  readonly #options: ConnectionOptions;

  constructor(options: ConnectionOptions) {
    this.info = options.info;
    this.#options = options;
    this.dialer = new VirtualLink(this, options, true);
    this.acceptor = new VirtualLink(this, options, false);
    this.dialer.attach(this.acceptor);
    this.acceptor.attach(this.dialer);
  }

  /** Breaks the connection. Data in flight is lost, and both sides notice soon. */
  reset(): void {
    this.dialer.break("the connection was reset");
    this.acceptor.break("the connection was reset");
  }

  /** Called when one end has closed or its process has died. The connection is removed once both ends are gone. */
  sideGone(): void {
    if (this.dialer.isGone && this.acceptor.isGone) this.#options.over(this);
  }

  /** Retransmits pending data after a cut path has been restored. */
  sendAgain(): void {
    this.dialer.out.sendAgain();
    this.acceptor.out.sendAgain();
  }
}

/** One end of a connection, as the process that holds it sees it. */
export class VirtualLink implements NetLink, StreamEnd {
  readonly remote: string;
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly #connection: VirtualConnection;
  readonly #options: ConnectionOptions;
  readonly #isDialer: boolean;
  readonly #process: VirtualProcess;
  #handler: NetLinkHandler | undefined;
  #peer!: VirtualLink;
  #out!: VirtualStream;
  #state: "open" | "closing" | "gone" = "open";
  #isPaused = false;

  constructor(connection: VirtualConnection, options: ConnectionOptions, isDialer: boolean) {
    const { info } = options;
    this.#connection = connection;
    this.#options = options;
    this.#isDialer = isDialer;
    this.#process = options.processes[isDialer ? 0 : 1];
    this.remoteHost = isDialer ? info.to : info.from;
    this.remotePort = isDialer ? info.port : 32768 + (info.id % 28000);
    this.remote = `${this.remoteHost}:${this.remotePort}`;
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

  /** Attaches the process's handler. Called once, before any data arrives. */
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

  /** Closes the link as the operating system does when its process exits. */
  processEnded(): void {
    if (this.#state !== "gone") this.#leave(this.#state === "open");
  }

  /** Drops the link after a power failure, without notifying the peer. */
  powerFailed(): void {
    if (this.#state === "gone") return;
    this.#out.kill();
    this.#leave(false);
  }

  /** Called when the operating system detects that the connection is broken. */
  break(reason: string): void {
    if (this.#state === "gone") return;
    this.#out.kill();
    this.#reportClosed(reason);
    this.#leave(false);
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
    this.#connection.sideGone();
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
