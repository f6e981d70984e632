import type { Socket } from "node:net";
import { clearInterval, performance, setInterval } from "../../base/real-time.ts";
import type { ThreadObserver } from "../tls/tls-acceptor.ts";
import type { DecodedStores } from "../tls/tls-material.ts";
import { Command } from "./channel.ts";
import { IoThread, type IoThreadOptions } from "./io-thread.ts";

/** A thread that answers no probe for this long has failed. Until then, its clients' sessions are kept. */
export const STALL_MS_MAX = 20_000;
/** After this many missed checks, a thread gets new connections only if all others lag too. */
const LAGGING_CHECKS = 2;

export interface ThreadsObserver {
  /** A thread has ended by itself, which has closed its connections. */
  ended(error: Error): void;
  /** A thread has stalled for {@link STALL_MS_MAX} or beyond a lease. Only an exit closes its connections. */
  stalled(error: Error): void;
}

/** The threads that perform the handshakes, encryption and socket calls of TLS clients (docs/internals/io-threads.md). */
export class IoThreads {
  /** The threads that have not ended. */
  threads: readonly IoThread[] = [];
  #observer: ThreadsObserver | undefined;
  #checks: NodeJS.Timeout | undefined;

  /**
   * Starts the threads. If one of them cannot start, it ends the others and rejects.
   * @param checkMs the interval at which they are probed
   */
  async start(
    count: number,
    checkMs: number,
    options: IoThreadOptions,
    observer: ThreadsObserver,
  ): Promise<void> {
    try {
      await Promise.all(Array.from({ length: count }, (_, at) => this.#add(`io-${at + 1}`, options)));
      if (this.threads.length < count) throw new Error("a thread has ended while the others started");
    } catch (error) {
      this.stop();
      throw error;
    }
    this.#observer = observer;
    // Threads stall in real time, even if the server has a virtual clock.
    this.#checks = setInterval(() => this.#check(checkMs), checkMs).unref();
  }

  async #add(name: string, options: IoThreadOptions): Promise<void> {
    const thread = new IoThread(name, options.endpoint.forThreads(), options, (error) => {
      this.threads = this.threads.filter((each) => each !== thread);
      this.#observer?.ended(error);
    });
    this.threads = [...this.threads, thread];
    await thread.started;
  }

  /** There must be a thread. */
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
    this.#observer = undefined;
    clearInterval(this.#checks);
    for (const thread of this.threads) thread.stop();
    this.threads = [];
  }

  /** Resolves when every thread uses these stores, including a thread that is still starting. */
  async load(stores: DecodedStores): Promise<void> {
    await Promise.all(this.threads.map((thread) => thread.load(stores)));
  }

  #check(checkMs: number): void {
    for (const { link, name } of this.threads) {
      if (!link.check(performance.now(), checkMs))
        this.#observer?.stalled(
          new Error(`${name} has stalled, and keeps connections open whose sessions may expire`),
        );
      else if (link.missedChecks === Math.ceil(STALL_MS_MAX / checkMs))
        this.#observer?.stalled(new Error(`${name} has not responded for ${STALL_MS_MAX} ms`));
    }
  }
}
