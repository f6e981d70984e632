import type { Rng } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { ClientLink, ClientLinkHandler } from "../../../src/client/client-ports.ts";
import type { Client } from "../../../src/client/index.ts";
import type { WorkerQueue } from "../../../src/recipes/index.ts";
import type { SimulatedServer } from "../core/simulated-server.ts";
import { loadRecipes } from "./load-recipes.ts";

export const SESSION_TIMEOUT_MS = 4000;
/** GUIDs do not affect a run, so they do not draw from its seed. */
const IDS = createPrng(1);

/** A process on virtual time, with a production client and its own copy of the queue's code. */
export class WorkerProcess {
  readonly client: Client;
  readonly WorkerQueue: typeof WorkerQueue;
  isAlive = true;
  readonly #server: SimulatedServer;
  #offlineUntilMs = 0;
  #connection: { readonly link: ClientLink; readonly handler: ClientLinkHandler } | undefined;

  constructor(server: SimulatedServer, rng: Rng) {
    const { clock } = server;
    this.#server = server;
    const time = {
      now: () => clock.now(),
      after: (ms: number, callback: () => void) => this.after(ms, callback),
    };
    this.WorkerQueue = loadRecipes(time, rng, IDS).WorkerQueue;
    const options = {
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      backoff: { maxMs: 200 },
      failover: "reconnect",
    } as const;
    this.client = server.client(options, (ports) => ({
      ...ports,
      timer: {
        after: (ms, callback) => this.after(ms, callback),
        soon: (callback) => void this.after(0, callback),
      },
      dial: (address, handler) => {
        const link = ports.dial(address, handler);
        this.#connection = { link, handler };
        if (clock.now().elapsedMs < this.#offlineUntilMs) this.#cut();
        return link;
      },
    }));
  }

  after(ms: number, callback: () => void): () => void {
    return this.#server.clock.after(ms, () => this.isAlive && callback());
  }

  disconnect(forMs: number): void {
    this.#offlineUntilMs = this.#server.clock.now().elapsedMs + forMs;
    this.#cut();
  }

  crash(): void {
    this.isAlive = false;
    this.#cut();
  }

  #cut(): void {
    const connection = this.#connection;
    this.#connection = undefined;
    connection?.link.close();
    this.after(0, () => connection?.handler.closed({ kind: "lost", message: "broke" }));
  }
}
