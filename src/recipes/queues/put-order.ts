import type { Client } from "../../client/index.ts";
import { Deadline } from "../shared/deadline.ts";
import { ensurePersistent } from "../shared/znode-calls.ts";

/**
 * Keeps overlapping puts in the order of their calls while their queue is created. If each created the parents itself,
 * a later one could find fewer of them missing, and overtake the others.
 */
export class PutOrder {
  readonly #client: Client;
  readonly #path: string;
  #calls = 0;
  /** The puts that wait for the creation, by the number of their call. */
  readonly #waiting = new Map<number, (creation: Promise<void>) => void>();

  constructor(client: Client, path: string) {
    this.#client = client;
    this.#path = path;
  }

  get isCreating(): boolean {
    return this.#waiting.size > 0;
  }

  nextNumber(): number {
    return this.#calls++;
  }

  /** Creates the queue, and then resumes the puts in order. One put's deadline must not end that for the others. */
  created(callNumber: number): Promise<void> {
    if (!this.isCreating) {
      const creation = ensurePersistent(this.#client, this.#path, new Deadline(`creating ${this.#path}`));
      void Promise.allSettled([creation]).then(() => {
        for (const [, resume] of [...this.#waiting].sort(([a], [b]) => a - b)) resume(creation);
        this.#waiting.clear();
      });
    }
    return new Promise((resolve) => this.#waiting.set(callNumber, resolve));
  }
}
