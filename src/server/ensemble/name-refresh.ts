import type { Log, Network, Timer } from "../../base/ports.ts";

/** How often the names of the connected members are looked up. */
export const NAME_REFRESH_MS = 5_000;

export interface NameRefreshOptions {
  readonly network: Pick<Network, "refreshName">;
  readonly timer: Timer;
  readonly log: Log;
  /**
   * The hosts of this server and of those that have an election link to it. The other servers are not looked up,
   * because a server that is down may have no name.
   */
  readonly hosts: () => readonly string[];
}

/**
 * Looks up the host names of the members regularly, so that the network always has a recent address for each
 * (docs/internals/membership.md#host-names). A member may need to dial a new leader that it has never dialed, or that
 * has moved since, at a time when the name service is down.
 */
export class NameRefresh {
  readonly #options: NameRefreshOptions;
  readonly #running = new Set<string>();
  readonly #failing = new Set<string>();
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(options: NameRefreshOptions) {
    this.#options = options;
  }

  /** Looks the names up now, and from then on at every interval. */
  run(): void {
    const { network, timer, hosts } = this.#options;
    if (network.refreshName === undefined || this.#isStopped) return;
    for (const host of hosts()) if (!this.#running.has(host)) void this.#refresh(host);
    this.#cancel?.();
    this.#cancel = timer.after(NAME_REFRESH_MS, () => this.run());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  async #refresh(host: string): Promise<void> {
    const { network, log } = this.#options;
    this.#running.add(host);
    try {
      await network.refreshName!(host);
      if (this.#failing.delete(host)) log.info({ host }, `the name ${host} resolves again`);
    } catch (error) {
      const message = `the name ${host} cannot be resolved, so its last address stays in use, if it had one`;
      if (!this.#failing.has(host)) log.warn({ host }, `${message}: ${(error as Error).message}`);
      this.#failing.add(host);
    } finally {
      this.#running.delete(host);
    }
  }
}
