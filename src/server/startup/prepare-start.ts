import type { Config } from "../../config/config.ts";
import { memberOf } from "../../core/quorum/membership.ts";
import type { TlsEndpoint } from "../../transport/tls/tls-endpoint.ts";
import { prepareClientTls } from "../clients/client-tls.ts";
import { checkKerberosSetup } from "../clients/ticket-checker.ts";
import type { HostPorts } from "../host-ports.ts";
import { ExitCode, ServerFailure } from "./exit-code.ts";
import { portConflict } from "./own-ports.ts";

/**
 * Checks that a server can start with this configuration, without changing anything or opening a port. Startup and
 * `menagerie check` both call it, so they reject the same configurations.
 * @returns the TLS acceptor for clients, or undefined if no client port uses TLS
 * @throws {@link ServerFailure} or ConfigError if the server cannot start
 */
export async function prepareStart(config: Config, ports: HostPorts): Promise<TlsEndpoint | undefined> {
  rejectNonMember(config);
  await checkKerberosSetup(config.auth);
  const conflict = portConflict(config);
  if (conflict !== undefined)
    throw new ServerFailure(ExitCode.unexpected, conflict, undefined, "port-conflict");
  return await prepareClientTls(config, ports);
}

/**
 * Checks that an ensemble member's own id is in its server list, as Apache does. A server that joins by reconfig is
 * already in its own list, though not yet in the other servers' lists. One with `member.seeds` needs no line.
 * @throws {@link ServerFailure} if the id is not listed
 */
export function rejectNonMember({ ensemble, files, joining }: Config): void {
  if (joining !== undefined) return;
  const { membership, isDistributed, dynamicConfigFile } = ensemble;
  const { serverId: sid, dataDir, configFile } = files;
  if (!isDistributed || membership === null || memberOf(membership, sid) !== undefined) return;
  throw new ServerFailure(
    ExitCode.unexpected,
    `My id ${sid} not in the peer list: ${dataDir}/myid contains ${sid}, and ` +
      `${dynamicConfigFile ?? configFile ?? "the configuration"} lists ` +
      `${membership.servers.map(({ id }) => `server.${id}`).join(", ")}. Correct myid, or add a line server.${sid}`,
    undefined,
    "myid-not-listed",
  );
}
