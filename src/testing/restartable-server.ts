import type { RunningServer } from "../server/running-server.ts";
import type { Lifetime } from "./lifetime.ts";
import { Turns } from "./turns.ts";

/** A server that a test can stop and start again. Overlapping calls take effect one after the other. */
export class RestartableServer {
  readonly #life: Lifetime;
  readonly #launch: () => Promise<RunningServer>;
  readonly #turns = new Turns();
  #running: RunningServer | undefined;

  constructor(life: Lifetime, launch: () => Promise<RunningServer>) {
    this.#life = life;
    this.#launch = launch;
  }

  get running(): RunningServer | undefined {
    return this.#running;
  }

  /** Does nothing if the server is running. */
  start(): Promise<void> {
    return this.#life.begin(() => this.#turns.take(() => this.#start()));
  }

  /** @param end ends the server if it is running. By default that is graceful. */
  stop(end?: (server: RunningServer) => Promise<void>): Promise<void> {
    return this.#turns.take(() => this.#stop(end));
  }

  restart(): Promise<void> {
    return this.#life.begin(() => this.#turns.take(() => this.#stop().then(() => this.#start())));
  }

  async #start(): Promise<void> {
    this.#running ??= await this.#launch();
  }

  async #stop(end = (server: RunningServer) => server.close()): Promise<void> {
    const server = this.#running;
    this.#running = undefined;
    if (server !== undefined) await end(server);
  }
}
