import { isLoopback } from "../../base/hosts.ts";
import type { Log } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import type { ResolveHost } from "../../transport/sockets/address-cache.ts";

/** What to do about a {@link loopbackProblem}. */
export const LOOPBACK_ADVICE =
  "Map the name to this machine's network address in /etc/hosts, or set quorumListenOnAllIPs=true";

/**
 * Returns a sentence if a member would listen only on loopback although it has peers elsewhere. Debian and Vagrant map
 * a machine's own name to 127.0.1.1.
 */
export async function loopbackProblem(config: Config, resolve: ResolveHost): Promise<string | undefined> {
  const { ensemble, files, joining } = config;
  if (!ensemble.isDistributed || ensemble.listensOnAllAddresses) return undefined;
  const servers = ensemble.membership?.servers ?? [];
  const own = (servers.find(({ id }) => id === files.serverId) ?? joining?.own)?.addresses ?? [];
  const addressesOf = (host: string) => resolve(host).catch(() => []);
  const addresses = await Promise.all(own.map(({ host }) => addressesOf(host)));
  if (own.length === 0 || !addresses.every(areLoopback)) return undefined;
  const members = servers.flatMap((server) => server.addresses.map(({ host }) => host));
  const seeds = (joining?.seeds ?? []).map((seed) => seed.replace(/:\d+$/, "").replace(/^\[|\]$/g, ""));
  for (const peer of [...members, ...seeds]) {
    if (isAnyAddress(peer) || areLoopback(await addressesOf(peer))) continue;
    return (
      `${own[0]!.host}, the host of server.${files.serverId}, resolves to the loopback address ${addresses[0]![0]}, ` +
      `so ${peer} cannot reach this server's election and quorum ports.`
    );
  }
  return undefined;
}

/** Logs the {@link loopbackProblem}, if there is one. */
export async function warnOfLoopback(config: Config, resolve: ResolveHost, log: Log): Promise<void> {
  const problem = await loopbackProblem(config, resolve);
  if (problem !== undefined) log.warn({}, `${problem} ${LOOPBACK_ADVICE}`);
}

/** Whether a name has addresses, and only this machine can reach them. */
export function areLoopback(addresses: readonly string[]): boolean {
  return addresses.length > 0 && addresses.every(isLoopback);
}
