import type { Config } from "../config/config.ts";
import type { AuthOptions, ServerOptions } from "../core/pipeline/server-options.ts";

/** The top byte of a standalone server's session ids, whatever its `myid` says (client-protocol 2.3). */
const STANDALONE_SESSION_SERVER_ID = 1;

/** Extracts the options for a standalone server's state machine from the configuration. */
export function serverOptionsOf(config: Config): ServerOptions {
  const { sessions, tree, requests, clients } = config;
  return {
    ...sessions,
    ...tree,
    serverId: STANDALONE_SESSION_SERVER_ID,
    frameBytesMax: requests.juteMaxBufferBytes,
    hasKeeperDiscovery: requests.hasKeeperDiscovery,
    fieldBytesMax: requests.juteMaxBufferBytes + requests.juteExtraBytes,
    sessionlessCnxnTimeoutMs: clients.sessionlessCnxnTimeoutMs,
    allowsReconfig: config.ensemble.allowsReconfig,
    // Local sessions exist in an ensemble only (client-protocol 7.4).
    hasLocalSessions: false,
    upgradesLocalSessions: false,
    auditEnabled: config.audit.isEnabled,
    recordsClients: config.audit.recordsClients,
    initialAdministrator: config.admin.initialAdministrator ?? undefined,
    auth: authOptionsOf(config),
    limits: requests,
    connectionThrottle: clients.throttle,
    containers: tree,
  };
}

function authOptionsOf({ auth, tls: { identity } }: Config): AuthOptions {
  return {
    skipsAcl: auth.skipsAcl,
    digestEnabled: auth.schemes.includes("digest"),
    digestAlgorithm: auth.digestAlgorithm,
    superDigest: auth.superDigest?.reveal(),
    x509Enabled: auth.schemes.includes("x509"),
    x509SuperUser: auth.x509SuperUser ?? undefined,
    x509AlternativeName: identity.source === "subject" ? undefined : identity,
    saslEnabled: auth.schemes.includes("sasl"),
    saslSuperUsers: auth.saslSuperUsers,
    keepsSaslFailedClients: auth.keepsSaslFailedClients,
    letAnySaslUserDoX: auth.anySaslUser ?? undefined,
    ensembleAuthEnabled: auth.schemes.includes("ensemble"),
    ensembleNames: auth.ensembleNames ?? [],
    keyAuthEnabled: auth.schemes.includes("key"),
    requiredSchemes: auth.requiredSchemes,
  };
}
