import { lookup } from "node:dns/promises";
import { isIP, isIPv6 } from "node:net";
import { hasIpv6 } from "../../base/own-addresses.ts";
import type { Timer } from "../../base/ports.ts";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";

/** Returns all addresses of a name, the likeliest first. */
export type ResolveHost = (name: string) => Promise<readonly string[]>;

/** How long a lookup may keep its callers waiting if the name has had addresses before. */
export const LOOKUP_WAIT_MS = 50;
/** The number of names that are remembered. An ensemble has at most 254 servers. */
const NAMES_MAX = 4096;

interface Lookup {
  readonly result: Promise<readonly string[]>;
  /** Resolves when the lookup has ended, or has taken {@link LOOKUP_WAIT_MS}. */
  readonly waited: Promise<void>;
}

/**
 * Resolves the names of servers without depending on the name service. Every use asks it, so a server that has moved is
 * found at once. If it fails or is slow, the previous addresses are used.
 *
 * A name has at most one lookup at a time. A lookup cannot be cancelled, and holds one of Node's few threads.
 */
export class AddressCache {
  readonly #lookUp: ResolveHost;
  readonly #timer: Pick<Timer, "after">;
  readonly #known = new Map<string, readonly string[]>();
  readonly #running = new Map<string, Lookup>();

  constructor(lookUp: ResolveHost, timer: Pick<Timer, "after">) {
    this.#lookUp = lookUp;
    this.#timer = timer;
  }

  /** Rejects with the system's error only if the name has no previous addresses. */
  readonly resolve: ResolveHost = async (name) => {
    if (isIP(name) !== 0) return [name];
    const { result, waited } = this.#lookupOf(name);
    await waited;
    return this.#known.get(name) ?? (await result);
  };

  /** Asks the name service and waits for it, so that the addresses are known when it fails later. */
  readonly refresh: ResolveHost = async (name) => (isIP(name) === 0 ? this.#lookupOf(name).result : [name]);

  /** The last addresses of a name, without a lookup. */
  known(name: string): readonly string[] | undefined {
    return this.#known.get(name);
  }

  #lookupOf(name: string): Lookup {
    const running = this.#running.get(name);
    if (running !== undefined) return running;
    const result = this.#lookUp(name)
      .then((addresses) => this.#remember(name, addresses))
      .finally(() => this.#running.delete(name));
    const waited = new Promise<void>((resolve) => {
      const cancel = this.#timer.after(LOOKUP_WAIT_MS, resolve);
      const end = (): void => {
        cancel();
        resolve();
      };
      result.then(end, end);
    });
    this.#running.set(name, { result, waited });
    return { result, waited };
  }

  #remember(name: string, addresses: readonly string[]): readonly string[] {
    const before = this.#known.get(name) ?? addresses;
    // A pod can get the address of one that is gone. Dialling it by that one's name would reach the wrong server.
    const taken = addresses.filter((address) => !before.includes(address));
    if (taken.length > 0) this.#forget(taken);
    this.#known.delete(name);
    if (this.#known.size >= NAMES_MAX) this.#known.delete(this.#known.keys().next().value!);
    this.#known.set(name, addresses);
    return addresses;
  }

  #forget(taken: readonly string[]): void {
    for (const [name, addresses] of this.#known) {
      const left = addresses.filter((address) => !taken.includes(address));
      if (left.length === 0) this.#known.delete(name);
      else this.#known.set(name, left);
    }
  }
}

/** Asks the system's resolver. */
export async function resolveBySystem(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true });
  return [...new Set(found.map(({ address }) => address))];
}

/** Leaves out IPv6 addresses on a machine without IPv6. A container's host name can have one even then. */
export function usableAddresses(addresses: readonly string[]): readonly string[] {
  const others = addresses.filter((address) => !isIPv6(address));
  return others.length === 0 || others.length === addresses.length || hasIpv6() ? addresses : others;
}

/**
 * The addresses of the servers that this process listens as, or talks to. It is shared, as the resolver's threads are.
 */
export const SERVER_ADDRESSES: AddressCache = new AddressCache(resolveBySystem, {
  after(delayMs, callback) {
    const timeout = setTimeout(callback, delayMs);
    return () => clearTimeout(timeout);
  },
});
