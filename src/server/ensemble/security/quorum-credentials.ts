import type { Config } from "../../../config/config.ts";
import type { TlsEndpoint } from "../../../transport/tls/tls-endpoint.ts";
import {
  openAcceptors,
  openInitiators,
  type SaslAcceptors,
  type SaslInitiators,
} from "../../clients/section-login.ts";
import type { HostPorts } from "../../host-ports.ts";
import { openTls } from "../../open-tls.ts";
import { ExitCode, ServerFailure } from "../../startup/exit-code.ts";

/** The keys and logins with which servers identify each other. Each is absent unless it is configured. */
export interface QuorumCredentials {
  tls?: TlsEndpoint;
  /** Checks the SASL logins of the servers that dial this one. */
  acceptors?: SaslAcceptors;
  /** Logs in at the servers that this one dials. */
  initiators?: SaslInitiators;
}

/** The names that Apache's servers use for DIGEST-MD5 between them (quorum-protocol 1.8). */
const DIGEST_NAMES = { digestService: "zookeeper-quorum", digestRealm: "zk-quorum-sasl-md5" };

/**
 * Reads the stores of `ssl.quorum.*` and prepares the logins of the JAAS sections.
 *
 * @throws {@link ServerFailure} or ConfigError, which name the file that cannot be used
 */
export async function openCredentials(config: Config, ports: HostPorts): Promise<QuorumCredentials> {
  const { server, learner } = config.ensemble.saslLogins;
  const login = { ...DIGEST_NAMES, kerberosConfigFile: config.auth.kerberosConfigFile, rng: ports.rng };
  const credentials: QuorumCredentials = {};
  try {
    if (acceptsTls(config)) credentials.tls = await openQuorumTls(config, ports);
    if (server !== null) credentials.acceptors = await openAcceptors(server, login);
    if (learner !== null) credentials.initiators = await openInitiators(learner, login);
    return credentials;
  } catch (error) {
    closeCredentials(credentials);
    throw error;
  }
}

/**
 * Whether the ports for other servers accept TLS. With `portUnification` they accept both TLS and plain connections,
 * but only plain ones if no key store is configured.
 */
export function acceptsTls({ ensemble, tls }: Config): boolean {
  if (!ensemble.isDistributed) return false;
  return ensemble.hasTls || (ensemble.isPortUnified && tls.quorum.keyStoreLocation !== null);
}

/** Stops watching the stores and ends the logins. */
export function closeCredentials({ tls, acceptors, initiators }: QuorumCredentials): void {
  for (const each of [tls, acceptors, initiators]) each?.close();
}

async function openQuorumTls({ ensemble, tls }: Config, ports: HostPorts): Promise<TlsEndpoint> {
  try {
    const reloads = ensemble.reloadsCertificates;
    return await openTls(ports, { settings: tls.quorum, prefix: "ssl.quorum.", reloads });
  } catch (error) {
    const message = `TLS between servers cannot be set up: ${(error as Error).message}`;
    throw new ServerFailure(ExitCode.unexpected, message, error);
  }
}
