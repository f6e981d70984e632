import { once } from "node:events";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { Crowd } from "./crowd.ts";

interface CrowdOrder {
  readonly servers: string;
  readonly clients: number;
}

/** What the crowd has seen. */
export interface CrowdResult {
  /** When each write was acknowledged, in ms since the writing began. */
  readonly acknowledgedAtMs: number[];
  readonly findings: string[];
}

/**
 * Runs the crowd on a thread of its own. Thousands of clients that reconnect stall their thread for seconds, and the
 * probes would report that as time without service.
 */
export class CrowdThread {
  readonly #worker: Worker;
  /** Rejects if the thread fails, also while nobody waits for its answer. */
  readonly #failed: Promise<never>;

  constructor(order: CrowdOrder) {
    this.#worker = new Worker(new URL(import.meta.url), { workerData: order });
    this.#failed = new Promise((_, reject) => this.#worker.once("error", reject));
    this.#failed.catch(() => {});
  }

  /** Resolves when every client has a session and its znode. */
  async join(): Promise<void> {
    await this.#ask("join");
  }

  startWriting(): void {
    this.#worker.postMessage("write");
  }

  /** Ends the writes and the sessions. */
  leave(): Promise<CrowdResult> {
    return this.#ask("leave");
  }

  async #ask<T>(step: string): Promise<T> {
    this.#worker.postMessage(step);
    const [answer] = await Promise.race([this.#failed, once(this.#worker, "message")]);
    return answer;
  }
}

/** The entry point of the thread. */
export function serveCrowd(): void {
  const parent = parentPort!;
  const { servers, clients } = workerData as CrowdOrder;
  const crowd = new Crowd();
  const ending = new AbortController();
  const acknowledgedAtMs: number[] = [];
  // Each failed connection makes an error, and mapping thousands of stacks would stall the clients.
  process.setSourceMapsEnabled(false);
  parent.on("message", async (step: string) => {
    if (step === "join") parent.postMessage(await crowd.join(servers, clients));
    else if (step === "write") {
      const startMs = performance.now();
      await crowd.write(ending.signal, () => acknowledgedAtMs.push(Math.round(performance.now() - startMs)));
    } else {
      ending.abort();
      const findings = await crowd.leave();
      parent.postMessage({ acknowledgedAtMs, findings } satisfies CrowdResult);
    }
  });
}
