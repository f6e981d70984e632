import { isLoopback } from "../../../base/hosts.ts";
import {
  ADMIN,
  AUTHORITIES,
  type EnsemblePlan,
  type PlannedServer,
  pathsOf,
  serverLine,
} from "./ensemble-plan.ts";

/**
 * The zoo.cfg of one host.
 * @param isAdded whether it joins a running ensemble. It then starts as an observer, so that it cannot sway a vote.
 */
export function zooCfg(plan: EnsemblePlan, host: PlannedServer, isAdded: boolean): string {
  const { ports, hosts } = plan;
  const { configDir, dataDir, backupTo } = pathsOf(plan, host);
  const stores = (prefix: string, folder: string): string[] =>
    ["key", "trust"].map(
      (kind) => `${prefix}.${kind}Store.location=${escaped(`${configDir}/${folder}/${kind}store.pem`)}`,
    );
  // Servers on one machine use the same ports, each on its own address.
  const bound = (key: string): string[] => (isLoopback(host.name) ? [`${key}=${host.name}`] : []);
  const servers = hosts
    .filter(({ id }) => !isAdded || id <= host.id)
    .map(
      (each) =>
        `server.${each.id}=${serverLine(plan, each, isAdded && each === host ? "observer" : undefined)}`,
    );
  const sections = [
    [`dataDir=${escaped(dataDir)}`, "tickTime=2000", "initLimit=10", "syncLimit=5"],
    [
      "# The members can change while they run. At its first start, a server moves these lines to a file of their own.",
      "standaloneEnabled=false",
      "reconfigEnabled=true",
      ...(isLoopback(host.name) ? [] : ["quorumListenOnAllIPs=true"]),
      ...servers,
    ],
    [
      "# Clients need a certificate from the clients' CA.",
      `secureClientPort=${ports.client}`,
      ...bound("secureClientPortAddress"),
      ...stores("ssl", "tls"),
      revocationSetting(configDir, AUTHORITIES[0]),
      "client.certReload=true",
      "4lw.commands.whitelist=srvr,ruok,mntr,conf",
    ],
    [
      "# The servers have a CA of their own, so that no client can join the ensemble.",
      "sslQuorum=true",
      ...stores("ssl.quorum", "quorum-tls"),
      revocationSetting(configDir, AUTHORITIES[1]),
      "sslQuorumReloadCertFiles=true",
    ],
    [
      "# The administrator bypasses all ACLs, and alone may change the ACL of /.",
      `X509AuthenticationProvider.superUser=CN=${ADMIN}`,
      `admin.initialAdministrator=CN=${ADMIN}`,
    ],
    [
      "# The dashboard, the HTTP API and the admin commands.",
      "admin.enableServer=true",
      `admin.serverPort=${ports.admin}`,
      ...bound("admin.serverAddress"),
      "admin.forceHttps=true",
      "admin.needClientAuth=true",
      "admin.tlsStores=client",
    ],
    [
      "# Prometheus needs a client certificate too.",
      "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
      `metricsProvider.httpsPort=${ports.metrics}`,
      ...bound("metricsProvider.httpHost"),
      ...stores("metricsProvider.ssl", "tls"),
    ],
    [
      "# The leader takes a backup every hour. Old snapshots and logs are purged, and history names each author.",
      `backup.to=${escaped(backupTo)}`,
      "autopurge.purgeInterval=1",
      "history.keep=7d,10GiB",
      "history.recordClients=true",
    ],
  ];
  return `${sections.map((lines) => lines.join("\n")).join("\n\n")}\n`;
}

/** The line of zoo.cfg that names a CA's revocation list. */
export function revocationSetting(
  configDir: string,
  { prefix, folder }: (typeof AUTHORITIES)[number],
): string {
  return `${prefix}.crl.location=${escaped(`${configDir}/${folder}/crl.pem`)}`;
}

/** A properties file is Latin-1, and has its own escapes. */
function escaped(value: string): string {
  return value.replace(/[^ -[\]-~]/g, (char) =>
    char === "\\" ? "/" : `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
