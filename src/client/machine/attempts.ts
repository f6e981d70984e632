import { formatAddress, type ServerAddress } from "../connect-string.ts";
import { ConnectionError } from "../errors.ts";
import type { ClientMachineOptions } from "./machine-options.ts";
import type { LinkFailure } from "./ready.ts";
import { ReconnectDelay } from "./reconnect-delay.ts";
import { ServerList } from "./server-list.ts";

/**
 * Bounds for the timeout of one connection attempt (TCP, TLS, handshake and SASL). Within them, the timeout is the
 * session timeout divided by the number of servers.
 */
const ATTEMPT_MS_MIN = 1_000;
const ATTEMPT_MS_MAX = 10_000;

/** Tracks connection attempts: which server to try next, how long to wait first, and why earlier attempts failed. */
export class Attempts {
  readonly list: ServerList;
  readonly #delay: ReconnectDelay;
  readonly #sessionTimeoutMs: number;
  readonly #failures = new Map<string, ConnectionError>();
  /** The error of the most recent failed attempt or lost connection. */
  lastFailure: ConnectionError | undefined;

  constructor(options: ClientMachineOptions) {
    this.list = new ServerList(options.servers, options.rng, options.isShuffled);
    this.#delay = new ReconnectDelay(options.rng, options.backoffInitialMs, options.backoffMaxMs);
    this.#sessionTimeoutMs = options.sessionTimeoutMs;
  }

  /** The latest error for each server. A successful connection clears that server's entry. */
  get failures(): readonly ConnectionError[] {
    return [...this.#failures.values()];
  }

  /** How long one attempt may take. */
  get timeoutMs(): number {
    return Math.min(ATTEMPT_MS_MAX, Math.max(ATTEMPT_MS_MIN, this.#sessionTimeoutMs / this.list.size));
  }

  succeeded(server: ServerAddress): void {
    this.list.succeeded();
    this.#delay.reset();
    this.#failures.delete(formatAddress(server));
  }

  /** Records the failure and returns the delay in milliseconds before the next attempt. */
  failed(server: ServerAddress, failure: LinkFailure, wasServing: boolean): number {
    const { kind, message, cause, silentServer } = failure;
    // The session has no time to wait for the same servers again.
    if (silentServer !== undefined) this.list.continueAfter(silentServer);
    const name = formatAddress(server);
    this.lastFailure = new ConnectionError(kind, `${name} ${message}`, { server: name, cause });
    this.#failures.set(name, this.lastFailure);
    if (wasServing) return this.#delay.afterLossMs();
    return this.list.isRoundDone ? this.#delay.afterRoundMs() : 0;
  }
}
