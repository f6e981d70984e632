import { canonicalHost } from "../../base/certificate-hosts.ts";
import type { Endpoint } from "../../base/ports.ts";
import { type Membership, memberOf, type ServerSpec } from "../../core/quorum/membership.ts";
import type { QuorumView } from "../../core/quorum/quorum-view.ts";

/** Whether the host means "all addresses of the machine". It tells other servers neither where nor who a server is. */
export function isWildcardHost(host: string): boolean {
  return ["0.0.0.0", "::"].includes(canonicalHost(host));
}

/**
 * Replaces a wildcard by the loopback address. Dialling either reaches this machine, but TLS could not verify a
 * wildcard address, because no certificate names one.
 */
export function dialableHost(host: string): string {
  if (!isWildcardHost(host)) return host;
  return host.includes(":") ? "::1" : "127.0.0.1";
}

/**
 * Finds the hosts of servers whose line has a wildcard address. Deployments write `0.0.0.0` in each server's own line,
 * and with reconfig the first leader's lines become those of all servers. The lines that this server started with
 * still have the real host.
 */
export class WildcardHosts {
  readonly #sid: number;
  readonly #initial: Membership | null;

  constructor(sid: number, initial: Membership | null) {
    this.#sid = sid;
    this.#initial = initial;
  }

  /** The view with the real hosts of the other servers, as far as they are known. */
  resolve({ committed, lastSeen }: QuorumView): QuorumView {
    const resolved = (membership: Membership): Membership => ({
      ...membership,
      servers: membership.servers.map((server) => this.#resolveServer(server)),
    });
    return { committed: resolved(committed), lastSeen: lastSeen && resolved(lastSeen) };
  }

  /**
   * Returns the host to dial for a quorum port or a port for observers. A wildcard is replaced by the real host of the
   * server whose line has it. If several servers fit, none is guessed, and the loopback address is returned.
   */
  hostToDial({ host, port }: Endpoint, { committed, lastSeen }: QuorumView): string {
    if (!isWildcardHost(host)) return host;
    const lines = [...committed.servers, ...(lastSeen?.servers ?? [])]
      .filter(({ id }) => id !== this.#sid)
      .flatMap(({ id, addresses }) => addresses.map((address) => ({ id, ...address })))
      .filter((line) => line.host === host);
    const atPort = lines.filter(({ quorumPort }) => quorumPort === port);
    const [sid, ...others] = new Set((atPort.length > 0 ? atPort : lines).map(({ id }) => id));
    return (sid === undefined || others.length > 0 ? undefined : this.#hostOf(sid)) ?? dialableHost(host);
  }

  #resolveServer(server: ServerSpec): ServerSpec {
    const host = server.id === this.#sid ? undefined : this.#hostOf(server.id);
    if (host === undefined) return server;
    const addresses = server.addresses.map((each) => (isWildcardHost(each.host) ? { ...each, host } : each));
    return { ...server, addresses };
  }

  #hostOf(sid: number): string | undefined {
    const server = this.#initial === null ? undefined : memberOf(this.#initial, sid);
    return server?.addresses.find(({ host }) => !isWildcardHost(host))?.host;
  }
}
