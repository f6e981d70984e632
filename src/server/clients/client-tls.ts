import type { Clock, Disk, Log } from "../../base/ports.ts";
import type { Config, TlsStoresConfig } from "../../config/config.ts";
import type { TlsAcceptor } from "../../transport/tls/tls-acceptor.ts";
import { nodeTimer } from "../node-ports.ts";
import { ExitCode, ServerFailure } from "../startup/exit-code.ts";

interface TlsSystem {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Reads the stores of the keys `ssl.*`. Resolves to undefined when no client port uses TLS.
 * @throws ServerFailure that names the store or the key, and what is wrong with it
 */
export async function prepareClientTls(
  { clients, tls }: Config,
  system: TlsSystem,
): Promise<TlsAcceptor | undefined> {
  if (clients.securePort === null && !clients.isPortUnified) return undefined;
  if (clients.securePort === null && tls.client.keyStoreLocation === null) {
    system.log.warn(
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
  return openClientTls(tls.client, system);
}

/** The TLS modules are loaded only here, because most servers do not need them. */
async function openClientTls(
  settings: TlsStoresConfig,
  { disk, clock, log }: TlsSystem,
): Promise<TlsAcceptor> {
  const { openTlsEndpoint } = await import("../../transport/tls/tls-endpoint.ts");
  try {
    const readFile = (path: string) => disk.readFile(path);
    return await openTlsEndpoint({
      settings,
      prefix: "ssl.",
      reloads: false,
      readFile,
      clock,
      timer: nodeTimer,
      log,
    });
  } catch (error) {
    throw rejection(`TLS for clients cannot be set up: ${(error as Error).message}`, error);
  }
}

function rejection(message: string, cause?: unknown): ServerFailure {
  return new ServerFailure(ExitCode.unexpected, message, cause);
}
