import type { Client } from "../../client/index.ts";
import { Deadline } from "../shared/deadline.ts";
import { BUSY_PAUSE_MS } from "../shared/retry.ts";
import { ensurePersistent } from "../shared/znode-calls.ts";

/**
 * Keeps overlapping puts in the order of their calls while their queue is created or their client is full. If each
 * waited by itself, a later one could overtake the others.
 */
export class PutOrder {
  readonly #client: Client;
  readonly #path: string;
  #calls = 0;
  #isMissing = false;
  /** The puts that wait, by the number of their call. */
  readonly #waiting = new Map<number, (obstacle: Promise<void>) => void>();

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#path = path;
  }

  get isBlocked(): boolean {
    return this.#waiting.size > 0;
  }

  nextNumber(): number {
    return this.#calls++;
  }

  /** Creates the queue, and then resumes the puts in order. One put's deadline must not end that for the others. */
  created(callNumber: number): Promise<void> {
    this.#isMissing = true;
    return this.resumed(callNumber);
  }

  /** Resumes the puts in order, once the queue is created or the client has had time to finish some calls. */
  resumed(callNumber: number): Promise<void> {
    if (!this.isBlocked) {
      const obstacle = this.#removeObstacle(new Deadline(`creating ${this.#path}`));
      void Promise.allSettled([obstacle]).then(() => {
        this.#isMissing = false;
        for (const [, resume] of [...this.#waiting].sort(([a], [b]) => a - b)) resume(obstacle);
        this.#waiting.clear();
      });
    }
    return new Promise((resolve) => this.#waiting.set(callNumber, resolve));
  }

  async #removeObstacle(deadline: Deadline): Promise<void> {
    if (!this.#isMissing) await deadline.pause(BUSY_PAUSE_MS);
    if (this.#isMissing) await ensurePersistent(this.#client, this.#path, deadline);
  }
}
