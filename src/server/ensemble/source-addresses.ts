import { canonicalHost, isAddressText } from "../../base/certificate-hosts.ts";
import { isLoopback } from "../../base/hosts.ts";
import type { Clock } from "../../base/ports.ts";
import { type AddressCache, SERVER_ADDRESSES } from "../../transport/sockets/address-cache.ts";

/**
 * How long an address is kept, which is longer than DNS caches usually keep a name. If the member's name still does not
 * resolve to the address by then, it is probably that of a gateway.
 */
export const SOURCE_KEPT_MS = 120_000;

/**
 * Remembers the addresses from which members have connected. A member that has moved to another machine connects from
 * its new address before its name resolves to it, so that address is tried if those of the name fail.
 */
export class SourceAddresses {
  readonly #clock: Clock;
  readonly #names: Pick<AddressCache, "known">;
  readonly #byHost = new Map<string, { readonly address: string; readonly untilMs: number }>();

  constructor(clock: Clock, names: Pick<AddressCache, "known"> = SERVER_ADDRESSES) {
    this.#clock = clock;
    this.#names = names;
  }

  /**
   * Records the source address of an admitted connection. That address is ignored if it is a loopback address or
   * already belongs to a member's name. Behind a sidecar or NAT it may be this machine's or another member's, and
   * dialling it would reach the wrong server.
   *
   * @param hosts the configured hosts of the member that has connected
   * @param remote the `address:port` from which it has connected
   * @param allHosts the configured hosts of all members
   */
  connected(hosts: readonly string[], remote: string, allHosts: readonly string[]): void {
    const address = canonicalHost(remote.replace(/^\[|\]?:\d+$/g, ""));
    const known = allHosts.flatMap((host) => this.#names.known(host) ?? [host]).map(canonicalHost);
    for (const [host, source] of this.#byHost)
      if (hosts.includes(host) || source.address === address || !allHosts.includes(host))
        this.#byHost.delete(host);
    if (isLoopback(address) || known.includes(address)) return;
    const untilMs = this.#clock.now().elapsedMs + SOURCE_KEPT_MS;
    for (const host of hosts) if (!isAddressText(host)) this.#byHost.set(host, { address, untilMs });
  }

  /** The address to try if those of the name fail. */
  fallbackFor(host: string): string | undefined {
    const source = this.#byHost.get(host);
    if (source === undefined || this.#clock.now().elapsedMs >= source.untilMs) return undefined;
    return source.address;
  }
}
