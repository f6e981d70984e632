import type { Config } from "../../config/config.ts";
import { metricsPorts } from "../../config/metrics-ports.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { memberOf } from "../../core/quorum/membership.ts";

/** A port that the server is configured to open. */
interface OwnPort {
  /** The configuration key to name in a message. */
  readonly key: string;
  /** Null: all addresses of the machine. */
  readonly host: string | null;
  readonly port: number;
}

/** Returns a message that names two settings with the same port, or undefined if there is no conflict. */
export function portConflict(config: Config): string | undefined {
  const ports = ownPorts(config);
  for (const [at, first] of ports.entries()) {
    const second = ports.slice(at + 1).find((other) => collide(first, other));
    if (second === undefined) continue;
    return `${first.key} and ${second.key} use the same port ${first.port}: give one of them another port`;
  }
  return undefined;
}

/** The configured ports, except for port 0, which the system chooses. */
function ownPorts({ clients, admin, ensemble, files, metrics }: Config): OwnPort[] {
  const { membership, isDistributed, listensOnAllAddresses } = ensemble;
  const ports: OwnPort[] = [];
  const add = (key: string, host: string | null, port: number | null): void => {
    if (port !== null && port !== 0)
      ports.push({ key, host: host === null || isAnyAddress(host) ? null : host, port });
  };
  add("clientPort", clients.address, clients.port);
  add("secureClientPort", clients.secureAddress, clients.securePort);
  const { http, https } = metricsPorts(metrics);
  if (http !== https) add("metricsProvider.httpPort", metrics.httpHost, http);
  add("metricsProvider.httpsPort", metrics.httpHost, https);
  if (!isDistributed) {
    if (admin.isEnabled) add("admin.serverPort", admin.address, admin.port);
    return ports;
  }
  // A member keeps running when its AdminServer cannot start, so that port is not checked.
  for (const { host, quorumPort, electionPort } of memberOf(membership!, files.serverId)?.addresses ?? []) {
    const own = listensOnAllAddresses ? null : host;
    add(`the first port of server.${files.serverId}`, own, quorumPort);
    add(`the second port of server.${files.serverId}`, own, electionPort);
  }
  return ports;
}

/** One setting may name a port for several addresses. */
function collide(a: OwnPort, b: OwnPort): boolean {
  return a.key !== b.key && a.port === b.port && (a.host === null || b.host === null || a.host === b.host);
}
