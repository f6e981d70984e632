import type { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { Worker } from "node:worker_threads";
import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import type { Log } from "../../base/ports.ts";
import { nextTick } from "../../base/real-time.ts";
import { RUNNING_THREADS, STALLED_THREADS } from "../../base/running-threads.ts";
import type { WaitObserver } from "../admission/connection-admission.ts";
import type { Rejection } from "../tls/rejection.ts";
import type { ThreadObserver } from "../tls/tls-acceptor.ts";
import type { TlsEndpoint } from "../tls/tls-endpoint.ts";
import type { DecodedStores } from "../tls/tls-material.ts";
import { Command, decode, type RecordHandler, Report, readBatch } from "./channel.ts";
import type { RemoteContext } from "./remote-socket.ts";
import { ThreadLink } from "./thread-link.ts";
import type { FromThread, Opened, ThreadStart, ToThread } from "./thread-messages.ts";
import { threadProgram } from "./thread-support.ts";

/** A thread keeps few objects, and V8 would let their garbage grow to several times this size. */
const YOUNG_GENERATION_MIB = 12;
const ID_MAX = 2 ** 30;

/** What the threads of a server share. */
export interface IoThreadOptions {
  readonly endpoint: TlsEndpoint;
  readonly budget: RemoteContext["budget"];
  readonly env: NodeJS.ProcessEnv;
  readonly log: Log;
  readonly waited: WaitObserver;
}

/** One worker thread, as the main thread sees it. */
export class IoThread {
  readonly name: string;
  readonly link: ThreadLink;
  /** Rejects if the thread ends before it can accept connections. */
  readonly started: Promise<void>;
  readonly #worker: Worker;
  readonly #options: IoThreadOptions;
  readonly #handshakes = new Map<
    number,
    {
      readonly observer: ThreadObserver;
      readonly port: number | undefined;
      rejection?: Rejection | undefined;
    }
  >();
  readonly #loads = new Fifo<{ resolve(): void; reject(error: Error): void }>();
  #lastId = 0;

  /** @param exited is called when the thread has ended, and its connections with it */
  constructor(name: string, start: ThreadStart, options: IoThreadOptions, exited: (error: Error) => void) {
    this.name = name;
    this.#options = options;
    const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB };
    // The flags of an embedding program, such as `--eval`, are not meant for this thread.
    const { env } = options;
    const worker = new Worker(threadProgram(), {
      name,
      workerData: start,
      resourceLimits,
      execArgv: [],
      env,
    });
    this.#worker = worker;
    RUNNING_THREADS.add(worker);
    this.link = new ThreadLink(
      { post: (batch) => worker.postMessage(batch, [batch]), soon: nextTick },
      options.budget,
    );
    this.started = this.#whenLoaded();
    let problem: Error | undefined;
    worker.on("message", (message: FromThread) => {
      if (message === "loaded") this.#loads.shift()!.resolve();
      else readBatch(message, this.#handle);
    });
    worker.on("error", (error: Error) => void (problem = error));
    worker.on("exit", (code) => {
      RUNNING_THREADS.delete(worker);
      STALLED_THREADS.delete(worker);
      const error = new Error(`${name} has ended: ${problem?.message ?? `exit code ${code}`}`, {
        cause: problem,
      });
      this.#ended(error);
      exited(error);
    });
  }

  get connectionCount(): number {
    return this.#handshakes.size + this.link.sockets.size;
  }

  /** The time for which its event loop has been busy. */
  get busyMs(): number {
    return this.#worker.performance.eventLoopUtilization().active;
  }

  /** Takes over a socket from which nothing has been read. */
  accept(socket: Socket, observer: ThreadObserver): void {
    do this.#lastId = (this.#lastId + 1) % ID_MAX;
    while (this.#handshakes.has(this.#lastId) || this.link.sockets.has(this.#lastId));
    const id = this.#lastId;
    const port = socket.remotePort;
    try {
      const message: ToThread = { id, socket, isUnified: observer.plain !== undefined };
      this.#worker.postMessage(message, [socket as never]);
      this.#handshakes.set(id, { observer, port });
    } catch (error) {
      // The transfer needs a second file descriptor for a moment.
      socket.destroy();
      const reason = `it cannot be passed to ${this.name}: ${(error as Error).message}`;
      observer.failed(reason, { code: "NOT_TRANSFERRED", reason });
    }
  }

  /** Resolves when new handshakes use these stores, and the connections that they no longer trust are closed. */
  load(stores: DecodedStores): Promise<void> {
    this.#worker.postMessage({ stores } satisfies ToThread);
    return this.#whenLoaded();
  }

  /** Ends the thread, which closes its sockets. */
  stop(): void {
    if (this.link.isStalled && RUNNING_THREADS.has(this.#worker)) STALLED_THREADS.add(this.#worker);
    void this.#worker.terminate();
  }

  #whenLoaded(): Promise<void> {
    return new Promise((resolve, reject) => this.#loads.push({ resolve, reject }));
  }

  readonly #handle: RecordHandler = (kind, id, payload) => {
    if (kind <= Report.probed) this.link.handle(kind, id, payload);
    else if (kind === Report.waited) this.#options.waited(...decode<Parameters<WaitObserver>>(payload));
    else if (kind === Report.logged) this.#options.log.warn(...decode<Parameters<Log["warn"]>>(payload));
    else this.#continueHandshake(kind, id, payload);
  };

  #continueHandshake(kind: number, id: number, payload: Buffer): void {
    this.link.silentChecks = 0;
    const handshake = this.#handshakes.get(id);
    invariant(handshake !== undefined, "a thread reports on a handshake that has ended");
    const { observer, port } = handshake;
    if (kind === Report.began) {
      handshake.rejection = observer.admit?.();
      this.link.channel.sendValue(Command.admit, id, handshake.rejection ?? null);
      return;
    }
    this.#handshakes.delete(id);
    if (kind === Report.failed) {
      // The client may have left before its rejection reached the thread.
      const rejection = handshake.rejection ?? decode<Rejection>(payload);
      observer.failed(rejection.reason, rejection);
      return;
    }
    const { encryption, expiry } = decode<Opened>(payload);
    const socket = this.link.open(id, port, encryption !== undefined);
    if (expiry !== undefined) this.#options.endpoint.trackClient(socket, expiry);
    if (encryption === undefined) observer.plain!(socket);
    else observer.succeeded(socket, encryption);
  }

  #ended(error: Error): void {
    for (const { reject } of this.#loads.drain()) reject(error);
    for (const socket of this.link.sockets.values()) socket.closed("");
    this.link.sockets.clear();
    const reason = error.message;
    for (const { observer } of this.#handshakes.values())
      observer.failed(reason, { code: "NOT_TRANSFERRED", reason });
    this.#handshakes.clear();
  }
}
