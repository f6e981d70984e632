import { expect } from "vitest";
import { until } from "../../support/until.ts";
import type { Application } from "./application.ts";
import { DEADLINE_MS } from "./java-process.ts";

const BATCH_SIZE = 20;

interface Written {
  readonly sent: Set<string>;
  readonly acknowledged: string[];
}

/** Writes unique records to an application and remembers which of them it acknowledged. */
export class Records {
  readonly #application: Application;
  readonly #stores = new Map<string, Written>();

  constructor(application: Application) {
    this.#application = application;
  }

  /** Creates a store and writes a batch to it. Neither is retried. */
  async addStore(store: string): Promise<void> {
    await this.#application.create(store);
    this.#stores.set(store, { sent: new Set(), acknowledged: [] });
    await this.write(store);
  }

  /** Writes one batch. */
  async write(store: string): Promise<void> {
    const { sent, acknowledged } = this.#stores.get(store)!;
    const batch = Array.from({ length: BATCH_SIZE }, (_, index) => `${store}.${sent.size + index}`);
    for (const record of batch) sent.add(record);
    await this.#application.write(store, batch);
    acknowledged.push(...batch);
  }

  /** Writes until a batch that began after `fault` is acknowledged. Batches before that one may fail. */
  async writeDuring(store: string, fault: () => Promise<void>): Promise<void> {
    let hasEnded = false;
    const writeBatch = async (): Promise<boolean> => {
      const isLast = hasEnded;
      await this.write(store);
      return isLast;
    };
    await Promise.all([
      until("a write is acknowledged after the fault", writeBatch, 2 * DEADLINE_MS),
      fault().finally(() => {
        hasEnded = true;
      }),
    ]);
  }

  /** Every store has each acknowledged record, no duplicates, and nothing that was not sent. */
  async verify(): Promise<void> {
    for (const [store, { sent, acknowledged }] of this.#stores) {
      const found = await this.#application.read(store);
      const unique = new Set(found);
      expect({
        store,
        lost: acknowledged.filter((record) => !unique.has(record)),
        invented: found.filter((record) => !sent.has(record)),
        duplicates: found.length - unique.size,
      }).toEqual({ store, lost: [], invented: [], duplicates: 0 });
    }
  }
}
