import type { Timer } from "../base/ports.ts";
import type { Client } from "./client.ts";
import { formatAddress, type ServerAddress } from "./connect-string.ts";
import { ConnectionError } from "./errors.ts";
import type { ClientLog } from "./options.ts";

/** The interval between lookups while the client has no connection, since its servers may have moved. */
const RETRY_MS = 1_000;

export interface SrvFollowerOptions {
  readonly name: string;
  readonly refreshMs: number;
  readonly timer: Timer;
  readonly log: ClientLog;
  readonly lookup: (name: string, signal: AbortSignal) => Promise<readonly ServerAddress[]>;
}

/** Keeps a client's server list in sync with a DNS SRV record. After a failed lookup, the last list stays in use. */
export class SrvFollower {
  readonly #client: Client;
  readonly #options: SrvFollowerOptions;
  readonly #ended = new AbortController();
  #cancelTimer: (() => void) | undefined;
  #listed = "";
  /** Why the last lookup failed, or undefined if it succeeded. */
  failure: ConnectionError | undefined;

  constructor(client: Client, options: SrvFollowerOptions, hasEnded: () => boolean) {
    this.#client = client;
    this.#options = options;
    client.on("state", () => {
      if (hasEnded()) this.#ended.abort();
      if (this.#cancelTimer !== undefined) this.#schedule();
    });
    void this.#refresh();
  }

  async #refresh(): Promise<void> {
    const { name, lookup, log } = this.#options;
    this.#cancelTimer = undefined;
    try {
      const servers = await lookup(name, this.#ended.signal);
      if (servers.length === 0) throw new Error("it lists no server");
      const listed = servers.map(formatAddress).sort().join();
      if (listed !== this.#listed) this.#client.updateServerList(servers);
      this.#listed = listed;
      this.failure = undefined;
    } catch (cause) {
      const message = `the SRV record ${name} cannot be resolved (${(cause as Error).message})`;
      if (this.failure === undefined && !this.#ended.signal.aborted) log.warn({}, message);
      this.failure = new ConnectionError("unresolved", message, { cause });
    }
    this.#schedule();
  }

  #schedule(): void {
    this.#cancelTimer?.();
    if (this.#ended.signal.aborted) return;
    const { timer, refreshMs } = this.#options;
    const delayMs = this.#client.server === undefined ? Math.min(RETRY_MS, refreshMs) : refreshMs;
    this.#cancelTimer = timer.after(delayMs, () => void this.#refresh());
  }
}
