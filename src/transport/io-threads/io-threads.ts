import { Socket } from "node:net";
import { clearInterval, performance, setInterval } from "../../base/real-time.ts";
import type { AcceptingThreads, ThreadObserver } from "../tls/tls-acceptor.ts";
import type { DecodedStores } from "../tls/tls-material.ts";
import { Command } from "./channel.ts";
import { IoThread, type IoThreadOptions } from "./io-thread.ts";

/** A thread that answers no probe for this long has failed. Until then, its clients' sessions are kept. */
export const STALL_MS_MAX = 20_000;
/** After this many missed checks, a thread gets new connections only if all others lag too. */
const LAGGING_CHECKS = 2;

/** Returns why this runtime cannot pass a socket to a thread, or undefined if it can. */
export function obstacleToThreads(): string | undefined {
  if (process.platform === "win32") return "they are not supported on Windows";
  const socket = new Socket();
  try {
    structuredClone(socket, { transfer: [socket as never] });
  } catch (error) {
    // A runtime that can transfer sockets objects only that this one is not connected.
    if ((error as NodeJS.ErrnoException).code === "ERR_WORKER_HANDLE_NOT_TRANSFERABLE") return undefined;
  }
  return `Node.js ${process.versions.node} cannot pass a socket to a thread; use the latest Node.js 26`;
}

/** The threads that perform the handshakes, encryption and socket calls of TLS clients (docs/internals/io-threads.md). */
export class IoThreads implements AcceptingThreads {
  readonly threads: readonly IoThread[];
  /** Resolves when a thread has ended by itself, or has stalled for {@link STALL_MS_MAX} or beyond a lease. */
  readonly failure: Promise<Error>;
  #fail: ((error: Error) => void) | undefined;
  #checks: NodeJS.Timeout | undefined;

  /**
   * Starts the threads, and makes the endpoint use them.
   * @param checkMs the interval at which they are probed
   */
  static async start(count: number, checkMs: number, options: IoThreadOptions): Promise<IoThreads> {
    const pool = new IoThreads(count, options);
    await Promise.all(pool.threads.map(({ started }) => started)).catch((error) => {
      pool.stop();
      throw error;
    });
    // Threads stall in real time, even if the server has a virtual clock.
    pool.#checks = setInterval(() => pool.#check(checkMs), checkMs).unref();
    options.endpoint.useThreads(pool, (stores) => pool.#load(stores));
    return pool;
  }

  private constructor(count: number, options: IoThreadOptions) {
    this.failure = new Promise((resolve) => void (this.#fail = resolve));
    const start = options.endpoint.forThreads();
    this.threads = Array.from(
      { length: count },
      (_, at) => new IoThread(`io-${at + 1}`, start, options, (error) => this.#fail?.(error)),
    );
  }

  accept(socket: Socket, observer: ThreadObserver): void {
    const current = this.threads.filter(({ link }) => link.missedChecks < LAGGING_CHECKS);
    (current.length > 0 ? current : this.threads)
      .reduce((least, each) => (each.connectionCount < least.connectionCount ? each : least))
      .accept(socket, observer);
  }

  stopAccepting(): void {
    for (const { link } of this.threads) link.channel.send(Command.stopAccepting, 0);
  }

  stop(): void {
    this.#fail = undefined;
    clearInterval(this.#checks);
    for (const thread of this.threads) thread.stop();
  }

  async #load(stores: DecodedStores): Promise<void> {
    await Promise.all(this.threads.map((thread) => thread.load(stores)));
  }

  #check(checkMs: number): void {
    for (const { link, name } of this.threads) {
      if (!link.check(performance.now(), checkMs))
        this.#fail?.(new Error(`${name} has stalled, and keeps connections open whose sessions may expire`));
      else if (link.missedChecks === Math.ceil(STALL_MS_MAX / checkMs))
        this.#fail?.(new Error(`${name} has not responded for ${STALL_MS_MAX} ms`));
    }
  }
}
