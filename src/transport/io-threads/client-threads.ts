import type { Socket } from "node:net";
import { Fifo } from "../../base/fifo.ts";
import type { Timer } from "../../base/ports.ts";
import type { AcceptingThreads, AcceptObserver, ThreadObserver } from "../tls/tls-acceptor.ts";
import type { IoThread, IoThreadOptions } from "./io-thread.ts";
import { IoThreads } from "./io-threads.ts";

/** Threads are probed at this interval, and at least this often within the shortest session timeout. */
const CHECK_MS_MAX = 250;
const CHECKS_PER_TIMEOUT = 8;
/** `minSessionTimeout` can be 0. */
const CHECK_MS_MIN = 10;

/** With `ioThreads=auto`, the main thread serves this many TLS clients itself. For so few, a thread only adds work. */
export const MAIN_THREAD_CLIENTS = 64;
/**
 * A socket cannot move once it has been read, so new ones wait while the threads start. Otherwise the main thread would
 * keep all clients of a failed member. They wait at most this long, because clients give a handshake up.
 */
export const START_WAIT_MS = 1000;
/** A starved member postpones its threads for this long, by when the clients of a restart are back or have expired. */
export const STARVED_WAIT_MS = 40_000;

/** A client port passes an observer that suits both kinds of thread. */
type Observer = AcceptObserver & ThreadObserver;

/** Which I/O threads a server with client TLS gets. */
export interface ThreadPlan {
  readonly count: number;
  /** Whether they start only when there are many clients. */
  readonly isAutomatic: boolean;
  /** Returns why they must not start now, if there is a reason. */
  obstacle(): string | undefined;
}

export interface ClientThreadsOptions extends IoThreadOptions {
  readonly plan: ThreadPlan;
  readonly timeoutMinMs: number;
  readonly timer: Timer;
  /** Whether the server serves new clients, or holds them during an election. */
  readonly keepsClients: () => boolean;
  /** Whether other programs leave the main thread less than half a processor. */
  readonly isStarved: () => boolean;
}

/** Starts the I/O threads of a server, and decides which thread gets a new TLS client (docs/internals/io-threads.md). */
export class ClientThreads implements AcceptingThreads {
  /** Resolves when the server has to exit because of a thread. */
  readonly failure: Promise<Error>;
  readonly #options: ClientThreadsOptions;
  readonly #pool: IoThreads;
  readonly #waiting = new Fifo<{ readonly socket: Socket; readonly observer: Observer }>();
  /**
   * A `postponed` start was due while the member had no leader, and a `late` one has exceeded {@link START_WAIT_MS}.
   * After one that has failed, the pool is `started` but empty.
   */
  #state: "unstarted" | "postponed" | "starting" | "late" | "started" | "stopped" = "unstarted";
  #mainThreadClients = 0;
  #cancelStarvedWait: (() => void) | undefined;
  readonly #fail: (error: Error) => void;

  constructor(options: ClientThreadsOptions, pool: IoThreads = new IoThreads()) {
    this.#options = options;
    this.#pool = pool;
    const { promise, resolve } = Promise.withResolvers<Error>();
    this.failure = promise;
    this.#fail = resolve;
    options.endpoint.useThreads(this, (stores) => pool.load(stores));
  }

  get threads(): readonly IoThread[] {
    return this.#pool.threads;
  }

  /** Starts the threads. If they cannot run, this logs why, and the main thread serves all clients. */
  async start(): Promise<void> {
    const { log, plan, timeoutMinMs, timer } = this.#options;
    const checkMs = Math.max(
      CHECK_MS_MIN,
      Math.min(CHECK_MS_MAX, Math.ceil(timeoutMinMs / CHECKS_PER_TIMEOUT)),
    );
    const fields = { ioThreads: plan.count };
    this.#state = "starting";
    this.#cancelStarvedWait?.();
    const cancelWait = timer.after(START_WAIT_MS, () => this.#endWait("late"));
    try {
      const obstacle = plan.obstacle();
      if (obstacle !== undefined) throw new Error(obstacle);
      const observer = { ended: (error: Error) => this.#ended(error), stalled: this.#fail };
      await this.#pool.start(plan.count, checkMs, this.#options, observer);
      log.info(fields, "TLS clients are served on I/O threads");
    } catch (error) {
      if (!this.#isStopped) log.warn(fields, `the server uses no I/O threads: ${(error as Error).message}`);
    }
    cancelWait();
    this.#endWait("started");
  }

  get #isStopped(): boolean {
    return this.#state === "stopped";
  }

  #endWait(state: "late" | "started"): void {
    if (this.#isStopped) return;
    this.#state = state;
    for (const { socket, observer } of this.#waiting.drain()) this.accept(socket, observer);
  }

  /** Nobody has asked for an automatic thread, so its end must not be the server's. */
  #ended(error: Error): void {
    const { log, plan } = this.#options;
    if (!plan.isAutomatic) this.#fail(error);
    else log.error({}, `an I/O thread has failed, and its clients have to reconnect: ${error.message}`);
  }

  accept(socket: Socket, observer: Observer): void {
    const needsThread = !this.#options.plan.isAutomatic || this.#mainThreadClients >= MAIN_THREAD_CLIENTS;
    if (needsThread) this.#startIfUseful();
    if (needsThread && this.#state === "starting") this.#waiting.push({ socket, observer });
    else if (needsThread && this.#state === "started" && this.threads.length > 0)
      this.#pool.accept(socket, observer);
    else this.#acceptOnMainThread(socket, observer);
  }

  /**
   * After a restart of all members, every client connects at once. Until there is a leader, threads would only repeat
   * futile handshakes faster, and take the processors from the election. If no processor is free afterwards, their
   * extra work would keep the last clients waiting until their sessions expire.
   */
  #startIfUseful(): void {
    if (this.#state !== "unstarted" && this.#state !== "postponed") return;
    const { isStarved, keepsClients, log, timer } = this.#options;
    if (!keepsClients()) this.#state = "postponed";
    else if (this.#state === "unstarted" || !isStarved()) void this.start();
    else if (this.#cancelStarvedWait === undefined) {
      log.info({}, "the I/O threads start later, because the server gets less than half a processor");
      this.#cancelStarvedWait = timer.after(STARVED_WAIT_MS, () => void this.start());
    }
  }

  /**
   * A client counts at once, or a crowd that is accepted before its first bytes would start no thread. On a unified
   * port it counts from its first TLS byte, so that plaintext clients start none.
   */
  #acceptOnMainThread(socket: Socket, observer: Observer): void {
    const count = (): void => {
      this.#mainThreadClients++;
      socket.once("close", () => this.#mainThreadClients--);
    };
    const isUnified = observer.plain !== undefined;
    if (!isUnified) count();
    const admit: AcceptObserver["admit"] = () => {
      if (isUnified) count();
      return observer.admit?.();
    };
    this.#options.endpoint.accept(socket, { ...observer, admit });
  }

  stopAccepting(): void {
    this.#state = "stopped";
    this.#cancelStarvedWait?.();
    for (const { socket } of this.#waiting.drain()) socket.destroy();
    this.#pool.stopAccepting();
  }

  stop(): void {
    this.stopAccepting();
    this.#pool.stop();
  }
}
