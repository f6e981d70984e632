import type { Endpoint, NetLink, NetLinkHandler, Network, Timer } from "../../base/ports.ts";
import type { SourceAddresses } from "./source-addresses.ts";

export interface DialOptions {
  readonly network: Network;
  /** Provides an address to try if those of a host name fail. */
  readonly sources?: SourceAddresses | undefined;
  readonly timer: Timer;
  /** `cnxTimeout`: how long one address may take to connect. */
  readonly connectTimeoutMs: number;
  /** `tcpKeepAlive`. */
  readonly hasTcpKeepAlive: boolean;
}

export interface AddressRaceOptions extends DialOptions {
  /** The first address has connected; the others are given up. */
  opened(link: NetLink): NetLinkHandler;
  /** One address did not connect. */
  failed(reason: string): void;
  /** Called when all addresses have failed. */
  lost(): void;
}

/** If an address has not connected within this time, the next one is dialed in parallel. */
const HEAD_START_MS = 250;

/**
 * Dials the election addresses of one server for `ElectionPeer`, until one connects. The dials are staggered, so that a
 * dead address causes little delay and there is usually only one connection. Addresses are often aliases, and a server
 * that is dialed twice logs a warning about the unused connection.
 */
export class AddressRace {
  readonly #options: AddressRaceOptions;
  /** The dials in progress by address, each with the function that cancels it. */
  readonly #dials = new Map<string, () => void>();
  #waiting: readonly Endpoint[] = [];
  #cancelNext: (() => void) | undefined;

  constructor(options: AddressRaceOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#dials.size > 0;
  }

  /** Dials these addresses, except those that are being dialed already. */
  run(addresses: readonly Endpoint[]): void {
    this.#waiting = addresses.filter((to) => !this.#dials.has(keyOf(to)));
    if (this.#cancelNext === undefined) this.#dialNext();
  }

  stop(): void {
    for (const giveUp of this.#dials.values()) giveUp();
    this.#dials.clear();
    this.#waiting = [];
    this.#cancelHeadStart();
  }

  #dialNext(): void {
    this.#cancelHeadStart();
    const [to, ...others] = this.#waiting;
    if (to === undefined) return;
    this.#waiting = others;
    this.#dials.set(keyOf(to), this.#dial(to));
    if (others.length > 0) {
      this.#cancelNext = this.#options.timer.after(HEAD_START_MS, () => this.#dialNext());
    }
  }

  #dial(to: Endpoint): () => void {
    const { network, connectTimeoutMs: timeoutMs, hasTcpKeepAlive, opened, failed, lost } = this.#options;
    const { sources } = this.#options;
    return network.dial(
      { to, timeoutMs, hasTcpKeepAlive, fallbackAddress: sources && (() => sources.fallbackFor(to.host)) },
      (link) => {
        this.#dials.delete(keyOf(to));
        this.stop();
        return opened(link);
      },
      (reason) => {
        this.#dials.delete(keyOf(to));
        failed(reason);
        this.#dialNext();
        if (!this.isRunning) lost();
      },
    );
  }

  #cancelHeadStart(): void {
    this.#cancelNext?.();
    this.#cancelNext = undefined;
  }
}

function keyOf({ host, port }: Endpoint): string {
  return `${host}:${port}`;
}
