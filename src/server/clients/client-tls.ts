import type { Config } from "../../config/config.ts";
import type { TlsEndpoint } from "../../transport/tls/tls-endpoint.ts";
import type { HostPorts } from "../host-ports.ts";
import { nodeTimer } from "../node-ports.ts";
import { openTls } from "../open-tls.ts";
import { ExitCode, ServerFailure } from "../startup/exit-code.ts";

/**
 * Reads the stores of the keys `ssl.*`. Resolves to undefined when no client port uses TLS.
 * @throws ServerFailure that names the store or the key, and what is wrong with it
 */
export async function prepareClientTls(
  { clients, tls }: Config,
  ports: HostPorts,
): Promise<TlsEndpoint | undefined> {
  if (clients.securePort === null && !clients.isPortUnified) return undefined;
  if (clients.securePort === null && tls.client.keyStoreLocation === null) {
    ports.log.warn(
      {},
      "client.portUnification has no effect without ssl.keyStore.location: the port stays plain",
    );
    return undefined;
  }
  if (tls.authProvider !== "x509") {
    throw rejection(
      `ssl.authProvider=${tls.authProvider} names a Java provider, which cannot run here: ` +
        "remove the key, and choose the identity with ssl.x509.clientCertIdType",
    );
  }
  const settings = { ...tls.client, metricsOnlySubject: tls.metricsOnlySubject };
  try {
    return await openTls(
      { ...ports, timer: nodeTimer },
      { settings, prefix: "ssl.", isClientPort: true, reloads: false },
    );
  } catch (error) {
    throw rejection(`TLS for clients cannot be set up: ${(error as Error).message}`, error);
  }
}

function rejection(message: string, cause?: unknown): ServerFailure {
  return new ServerFailure(ExitCode.unexpected, message, cause);
}
