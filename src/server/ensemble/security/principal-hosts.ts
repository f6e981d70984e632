import { canonicalHost as normalized } from "../../../base/certificate-hosts.ts";

/**
 * Keeps the canonical DNS names of the members' hosts. With `kerberos.canonicalizeHostNames`, a server's Kerberos
 * principal has that name, and not the alias that its `server.N` line may have.
 */
export class PrincipalHosts {
  readonly #lookUp: (host: string) => Promise<string>;
  readonly #names = new Map<string, string>();
  readonly #pending = new Map<string, Promise<void>>();

  /** @param lookUp resolves with the canonical name, or with the host itself if it finds none */
  constructor(lookUp: (host: string) => Promise<string>) {
    this.#lookUp = lookUp;
  }

  /** The name in the principal of the server at `host`, as of the last {@link refresh}. */
  nameOf(host: string): string {
    return this.#names.get(host) ?? host;
  }

  /**
   * Looks the hosts up again, because an alias can move to another machine. It waits only for new hosts, and keeps a
   * name through failed lookups, so that an outage of DNS does not prevent an election.
   */
  async refresh(hosts: readonly string[]): Promise<void> {
    for (const host of hosts) if (!this.#pending.has(host)) this.#pending.set(host, this.#update(host));
    await Promise.all(hosts.filter((host) => !this.#names.has(host)).map((host) => this.#pending.get(host)));
  }

  async #update(host: string): Promise<void> {
    const name = await this.#lookUp(host);
    // A failed lookup returns the host itself, which must not replace a name that was found earlier.
    if (name !== host || !this.#names.has(host)) this.#names.set(host, normalized(name));
    this.#pending.delete(host);
  }
}
