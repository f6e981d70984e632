import { isLoopback } from "../../../base/hosts.ts";
import {
  ADMIN,
  AUTHORITIES,
  type Authority,
  type EnsemblePlan,
  type PlannedServer,
  pathsOf,
  serverLine,
} from "./ensemble-plan.ts";

/** What a new ensemble gets besides {@link initialSettings}. Hosts of earlier releases lack it without an edit. */
export const NEW_ENSEMBLE_SETTINGS = `
# Enough for a member to release 3,000 clients gradually. With few clients, it stops at once.
request_throttler.shutdownTimeout=30000

# The certificate with this subject can only read metrics.
ssl.metricsOnlySubject=CN=prometheus

# Without this, a hard quota rejects nothing.
enforceQuota=true
`;

/** The settings that `init` has written in every release. */
export function initialSettings(plan: EnsemblePlan): string {
  return `# The settings of all servers. After an edit, run menagerie apply, which adds each host's paths, ports and TLS.
# Secrets belong in files/zoo.cfg, so that this file can be kept in version control.

tickTime=2000
initLimit=10
syncLimit=5
4lw.commands.whitelist=srvr,ruok,mntr,conf

# The leader takes a backup every hour. Old snapshots and logs are purged, and history names each author.
backup.to=${escaped(pathsOf(plan, plan.hosts[0]!).backupTo)}
autopurge.purgeInterval=1
history.keep=7d,10GiB
history.recordClients=true
`;
}

/** The `server.N` lines of a new server. One that is to join starts as an observer, so that it cannot sway a vote. */
export function firstMembers(plan: EnsemblePlan, host: PlannedServer): string[] {
  const isJoining = ({ name }: PlannedServer): boolean => plan.joining.includes(name);
  return plan.hosts
    .filter((each) => !isJoining(each) || each.id <= host.id)
    .map(
      (each) =>
        `server.${each.id}=${serverLine(plan, each, isJoining(each) && each.id === host.id ? "observer" : undefined)}`,
    );
}

/** The settings that follow from the layout of a host. */
export function layoutSettings(plan: EnsemblePlan, host: PlannedServer): string {
  const { ports } = plan;
  const { configDir, dataDir } = pathsOf(plan, host);
  const stores = (prefix: string, folder: string): string[] =>
    ["key", "trust"].map(
      (kind) => `${prefix}.${kind}Store.location=${escaped(`${configDir}/${folder}/${kind}store.pem`)}`,
    );
  // Servers on one machine use the same ports, each on its own address.
  const bound = (key: string): string[] => (isLoopback(host.name) ? [`${key}=${host.name}`] : []);
  const sections = [
    [`dataDir=${escaped(dataDir)}`],
    [
      // The members can change while they run.
      "standaloneEnabled=false",
      "reconfigEnabled=true",
      ...(isLoopback(host.name) ? [] : ["quorumListenOnAllIPs=true"]),
    ],
    [
      // Clients need a certificate from the clients' CA.
      `secureClientPort=${ports.client}`,
      ...bound("secureClientPortAddress"),
      ...stores("ssl", "tls"),
      revocationSetting(configDir, AUTHORITIES[0]),
      "client.certReload=true",
    ],
    [
      // The servers have a CA of their own, so that no client can join the ensemble.
      "sslQuorum=true",
      ...stores("ssl.quorum", "quorum-tls"),
      revocationSetting(configDir, AUTHORITIES[1]),
      "sslQuorumReloadCertFiles=true",
    ],
    [
      // The administrator bypasses all ACLs, and alone may change the ACL of /.
      `X509AuthenticationProvider.superUser=CN=${ADMIN}`,
      `admin.initialAdministrator=CN=${ADMIN}`,
    ],
    [
      // The dashboard, the HTTP API and the admin commands.
      "admin.enableServer=true",
      `admin.serverPort=${ports.admin}`,
      ...bound("admin.serverAddress"),
      "admin.forceHttps=true",
      "admin.needClientAuth=true",
      "admin.tlsStores=client",
    ],
    [
      // Prometheus needs a client certificate too.
      "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
      `metricsProvider.httpsPort=${ports.metrics}`,
      ...bound("metricsProvider.httpHost"),
      ...stores("metricsProvider.ssl", "tls"),
    ],
  ];
  return `${sections.flat().join("\n")}\n`;
}

/** The line of zoo.cfg that names a CA's revocation list. */
export function revocationSetting(configDir: string, { prefix, folder }: Authority): string {
  return `${prefix}.crl.location=${escaped(`${configDir}/${folder}/crl.pem`)}`;
}

/** A properties file is Latin-1, and has its own escapes. */
function escaped(value: string): string {
  return value.replace(/[^ -[\]-~]/g, (char) =>
    char === "\\" ? "/" : `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
