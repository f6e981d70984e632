import type { Rng } from "../../src/base/ports.ts";
import { Channel, type RecordHandler, readBatch } from "../../src/transport/io-threads/channel.ts";
import type { RemoteSocket } from "../../src/transport/io-threads/remote-socket.ts";
import { SocketRelay } from "../../src/transport/io-threads/socket-relay.ts";
import { ThreadLink } from "../../src/transport/io-threads/thread-link.ts";
import type { TcpSocket } from "./tcp/tcp-socket.ts";
import type { VirtualProcess } from "./virtual-process.ts";

type Soon = (callback: () => void) => void;

/** Both production ends of the channel to an I/O thread, without TLS. Batches are delayed, and the thread can stall. */
export class VirtualIoThread {
  readonly #process: VirtualProcess;
  readonly #rng: Rng;
  readonly #link: ThreadLink;
  readonly #relay: SocketRelay;
  readonly #checkMs: number;
  #delayMsMax = Number.POSITIVE_INFINITY;
  #stalledUntilMs = Number.NEGATIVE_INFINITY;

  /** @param checkMs the interval at which the main thread probes it */
  constructor(process: VirtualProcess, rng: Rng, checkMs: number, failed: () => void) {
    this.#process = process;
    this.#rng = rng;
    this.#checkMs = checkMs;
    const onMain: Soon = (callback) => process.soon(callback);
    const toThread = this.#port(this.soon, (...record) => this.#relay.handle(...record));
    const toMain = this.#port(onMain, (...record) => this.#link.handle(...record));
    this.#link = new ThreadLink({ post: toThread, soon: onMain }, { sharedBytes: 0 });
    this.#relay = new SocketRelay(new Channel({ post: toMain, soon: this.soon }), this);
    const check = (): void => {
      if (this.#link.check(process.now().elapsedMs, checkMs)) process.after(checkMs, check);
      else failed();
    };
    check();
  }

  /** Calls back in the thread's next turn. */
  readonly soon: Soon = (callback) =>
    this.#process.soon(() => {
      const leftMs = -this.runningMs;
      if (leftMs > 0) this.#process.after(leftMs, () => this.soon(callback));
      else callback();
    });

  /** The time since its last stall. It is negative during one. */
  get runningMs(): number {
    return this.#process.now().elapsedMs - this.#stalledUntilMs;
  }

  stall(ms: number): void {
    this.#stalledUntilMs = Math.max(this.#stalledUntilMs, this.#process.now().elapsedMs + ms);
  }

  /** Answers each further probe in time. Two late batches add up to a stall, which a phase without faults must not have. */
  endLateProbes(): void {
    this.#delayMsMax = Math.floor(this.#checkMs / 2) - 2;
  }

  /** Takes over a socket, and returns its stand-in for the main thread. */
  accept(id: number, socket: TcpSocket): RemoteSocket {
    const remote = this.#link.open(id, socket.remotePort, true);
    const write = remote.write.bind(remote);
    const { observeWrite } = socket;
    // The checkers judge a reply by the time at which the main thread has produced it.
    socket.observeWrite = () => {};
    remote.write = (frames) => {
      observeWrite(frames);
      return write(frames);
    };
    socket.thread = this;
    this.#relay.add(id, (onBytes) => socket.on("data", onBytes));
    return remote;
  }

  /** Returns a function that delivers batches in order, usually at once and occasionally late. */
  #port(soon: Soon, handle: RecordHandler): (batch: ArrayBuffer) => void {
    const batches: ArrayBuffer[] = [];
    const deliver = (): void => {
      for (const batch of batches.splice(0)) readBatch(batch, handle);
    };
    return (batch) => {
      if (batches.push(batch) > 1) return;
      const delayMs = this.#rng.below(this.#rng.below(32) === 0 ? 30 : 2);
      this.#process.after(Math.min(delayMs, this.#delayMsMax), () => soon(deliver));
    };
  }
}
