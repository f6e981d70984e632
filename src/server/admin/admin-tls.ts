import type { AdminTls } from "../../admin/http/https.ts";
import type { Config } from "../../config/config.ts";
import { acceptingSettings } from "../../transport/tls/tls-settings.ts";
import type { HostPorts } from "../host-ports.ts";
import { openTls } from "../open-tls.ts";
import { ExitCode, ServerFailure } from "../startup/exit-code.ts";

/**
 * Loads the stores that `admin.tlsStores` names for the AdminServer, or returns undefined if it serves no HTTPS.
 *
 * @throws Error that says which store cannot be used
 */
export async function openAdminTls(
  { admin, tls, ensemble, clients }: Config,
  ports: HostPorts,
): Promise<AdminTls | undefined> {
  if (!admin.forcesHttps && !admin.isPortUnified) return undefined;
  if (admin.needsClientAuth && !admin.forcesHttps) {
    ports.log.warn(
      {},
      "admin.needClientAuth does not apply to plain HTTP: set admin.forceHttps=true to refuse that",
    );
  }
  // Apache's AdminServer does not read the separate trust store of the quorum.
  const quorum = { ...tls.quorum, serverTrustStoreLocation: null };
  const [stores, prefix, reloads] =
    admin.tlsStores === "client"
      ? ([tls.client, "ssl.", clients.reloadsCertificates] as const)
      : ([quorum, "ssl.quorum.", ensemble.reloadsCertificates] as const);
  if (stores.keyStoreLocation === null) {
    const key = admin.forcesHttps ? "admin.forceHttps" : "admin.portUnification";
    throw new Error(`${key} needs a key: set ${prefix}keyStore.location to a PEM, PKCS#12 or JKS file`);
  }
  if (admin.needsClientAuth && acceptingSettings(stores).trustStoreLocation === null) {
    throw new Error(`admin.needClientAuth needs trusted CAs: set ${prefix}trustStore.location`);
  }
  const clientAuth = admin.needsClientAuth ? "need" : "none";
  // As in Apache, an operator's certificate need not name the host that the operator calls from.
  const settings = {
    ...stores,
    clientAuth,
    verifiesClientName: false,
    metricsOnlySubject: tls.metricsOnlySubject,
  } as const;
  const endpoint = await openTls(ports, { settings, prefix, reloads });
  return {
    accept(socket, ready) {
      const peer = `${socket.remoteAddress}:${socket.remotePort}`;
      endpoint.accept(socket, {
        succeeded: ready,
        failed(reason, { code }) {
          ports.log[code === "NO_BYTES" ? "debug" : "warn"](
            { peer },
            `the AdminServer refused a connection: ${reason}`,
          );
        },
        ...(!admin.forcesHttps && { plain: (plain: typeof socket) => ready(plain, undefined) }),
      });
    },
    connect: (socket, host) =>
      new Promise((succeeded, reject) => {
        endpoint.connect(socket, host, { succeeded, failed: (reason) => reject(new Error(reason)) });
      }),
    close: () => endpoint.close(),
  };
}

/** Tries the stores for `menagerie check`. As at a start, a standalone server fails and a member only warns. */
export async function checkAdminTls(config: Config, ports: HostPorts): Promise<void> {
  if (!config.admin.isEnabled) return;
  try {
    (await openAdminTls(config, ports))?.close();
  } catch (error) {
    const message = `the AdminServer cannot be started: ${(error as Error).message}`;
    if (!config.ensemble.isDistributed) throw new ServerFailure(ExitCode.adminServer, message, error);
    ports.log.warn({}, message);
  }
}
