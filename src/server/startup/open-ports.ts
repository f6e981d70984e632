import { hostAndPort } from "../../base/hosts.ts";
import type { Config, TlsStoresConfig } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve/resolve-client-ports.ts";
import { memberOf } from "../../core/quorum/membership.ts";
import { SERVER_ADDRESSES } from "../../transport/sockets/address-cache.ts";
import { areLoopback } from "./loopback-name.ts";

/** The ports that a server has bound; null for those that it does not have. */
export interface BoundPorts {
  readonly clientPort: number | null;
  readonly secureClientPort: number | null;
  readonly adminPort: number | null;
  readonly metricsPort?: number | null;
  readonly secureMetricsPort?: number | null;
}

type Encryption = "plain" | "TLS" | "plain or TLS";

interface Endpoint {
  readonly name: string;
  readonly host: string | null;
  readonly port: number | null | undefined;
  readonly encryption: Encryption;
  /** Whether a TLS connection must present a certificate. */
  readonly needsCertificate?: boolean;
  /** The login that is required in addition, if any. */
  readonly login?: string | undefined;
}

/** The startup log line that lists which ports are open to whom, and whether they are encrypted and authenticated. */
export function openPortsLine(config: Config, bound: BoundPorts): string {
  const endpoints = [
    ...clientEndpoints(config, bound),
    ...peerEndpoints(config),
    ...httpEndpoints(config, bound),
  ];
  const open = endpoints.filter(({ port }) => typeof port === "number");
  return `open ports: ${open.map(describe).join("; ") || "none"}`;
}

function describe({ name, host, port, encryption, needsCertificate, login }: Endpoint): string {
  // A port that also takes plain connections lets everybody in without a certificate.
  const needs = [encryption === "TLS" && needsCertificate ? "certificate" : undefined, login].filter(Boolean);
  const authentication = needs.length === 0 ? "no authentication" : `${needs.join(" and ")} required`;
  const address = host === null || isAnyAddress(host) ? "*" : host;
  const reach = areLoopback(SERVER_ADDRESSES.known(address) ?? [address]) ? "this machine" : "network";
  return `${name} ${hostAndPort(address, port!)} (${reach}, ${encryption}, ${authentication})`;
}

function clientEndpoints({ clients, auth, tls }: Config, bound: BoundPorts): Endpoint[] {
  const login = auth.requiredSchemes.length === 0 ? undefined : `${auth.requiredSchemes.join(" or ")} login`;
  const rules = { needsCertificate: needsCertificate(tls.client), login };
  const encryption = clients.isPortUnified && tls.client.keyStoreLocation !== null ? "plain or TLS" : "plain";
  return [
    { name: "client", host: clients.address, port: bound.clientPort, encryption, ...rules },
    {
      name: "secure client",
      host: clients.secureAddress,
      port: bound.secureClientPort,
      encryption: "TLS",
      ...rules,
    },
  ];
}

function peerEndpoints({ ensemble, files, tls }: Config): Endpoint[] {
  const own = ensemble.isDistributed ? memberOf(ensemble.membership!, files.serverId) : undefined;
  if (own === undefined) return [];
  const isUnified = ensemble.isPortUnified && tls.quorum.keyStoreLocation !== null;
  const rules = {
    encryption: isUnified ? "plain or TLS" : ensemble.hasTls ? "TLS" : "plain",
    needsCertificate: needsCertificate(tls.quorum),
    login: ensemble.sasl.serverRequires ? "SASL login" : undefined,
  } as const;
  const observerPort = (ensemble.observerMasterPort ?? 0) > 0 ? ensemble.observerMasterPort : null;
  const votes = own.peerType === "participant";
  return own.addresses.flatMap(({ host, quorumPort, electionPort }) => {
    const at = { host: ensemble.listensOnAllAddresses ? null : host, ...rules };
    return [
      { name: "election", port: electionPort, ...at },
      { name: "quorum", port: votes ? quorumPort : null, ...at },
      { name: "observer master", port: votes ? observerPort : null, ...at },
    ];
  });
}

function httpEndpoints({ admin, metrics }: Config, bound: BoundPorts): Endpoint[] {
  const encryption = admin.forcesHttps ? "TLS" : admin.isPortUnified ? "plain or TLS" : "plain";
  const exporter = { name: "metrics", host: metrics.httpHost, needsCertificate: metrics.needsClientAuth };
  return [
    {
      name: "admin",
      host: admin.address,
      port: bound.adminPort,
      encryption,
      needsCertificate: admin.needsClientAuth,
    },
    { ...exporter, port: bound.metricsPort, encryption: "plain" },
    { ...exporter, port: bound.secureMetricsPort, encryption: "TLS" },
  ];
}

function needsCertificate({ clientAuth }: TlsStoresConfig): boolean {
  return clientAuth === "need";
}
