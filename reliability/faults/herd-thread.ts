import { once } from "node:events";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { Herd } from "./herd.ts";

type Step = "join" | "write" | "stop" | "leave";

interface HerdOrder {
  readonly servers: string;
  readonly clients: number;
}

/**
 * Runs the client herd in its own thread. Thousands of reconnecting clients stall their thread for seconds, which the
 * probes would report as an outage.
 */
export class HerdThread {
  readonly #worker: Worker;
  /** Rejects if the thread fails, even when no reply is pending. */
  readonly #failed: Promise<never>;

  constructor(order: HerdOrder) {
    this.#worker = new Worker(new URL(import.meta.url), { workerData: order });
    this.#failed = new Promise((_, reject) => this.#worker.once("error", reject));
    this.#failed.catch(() => {});
  }

  /** Resolves when every client has a session and its znode. */
  async join(): Promise<void> {
    await this.#sendRequest("join");
  }

  startWriting(): void {
    this.#worker.postMessage("write");
  }

  /** Returns when each write was acknowledged, in ms since the writing began. */
  stopWriting(): Promise<number[]> {
    return this.#sendRequest("stop");
  }

  /** Closes the sessions, and returns the findings. */
  leave(): Promise<string[]> {
    return this.#sendRequest("leave");
  }

  async #sendRequest<T>(step: Step): Promise<T> {
    this.#worker.postMessage(step);
    const [answer] = await Promise.race([this.#failed, once(this.#worker, "message")]);
    return answer;
  }
}

/** The entry point of the thread. */
export function serveHerd(): void {
  const parent = parentPort!;
  const { servers, clients } = workerData as HerdOrder;
  const herd = new Herd();
  const ending = new AbortController();
  const acknowledgedAtMs: number[] = [];
  // Each failed connection creates an error, and source-mapping thousands of stacks would stall the clients.
  process.setSourceMapsEnabled(false);
  parent.on("message", async (step: Step) => {
    switch (step) {
      case "join":
        return parent.postMessage(await herd.join(servers, clients));
      case "write": {
        const startMs = performance.now();
        return await herd.write(ending.signal, () =>
          acknowledgedAtMs.push(Math.round(performance.now() - startMs)),
        );
      }
      case "stop":
        ending.abort();
        return parent.postMessage(acknowledgedAtMs);
      case "leave":
        return parent.postMessage(await herd.leave());
    }
  });
}
