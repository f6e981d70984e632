import type { TlsEndpoint, TlsEndpointOptions } from "../transport/tls/tls-endpoint.ts";
import { acceptingSettings } from "../transport/tls/tls-settings.ts";
import { diskFor } from "./disk/optional-disks.ts";
import type { HostPorts } from "./host-ports.ts";

/** Reads one family of stores. The TLS modules are loaded only here, because most servers do not need them. */
export async function openTls(
  ports: HostPorts,
  stores: Pick<TlsEndpointOptions, "settings" | "prefix" | "reloads" | "isClientPort">,
): Promise<TlsEndpoint> {
  const { clock, timer, log, tlsEndpoints } = ports;
  const { settings, prefix } = stores;
  const { keyStoreLocation, trustStoreLocation, clientAuth } = acceptingSettings(settings);
  // Without a trust store, a certificate of any public CA would be accepted.
  if (keyStoreLocation !== null && trustStoreLocation === null && clientAuth !== "none")
    throw new Error(`no CA is trusted: set ${prefix}trustStore.location to a file with the CAs of the peers`);
  const { openTlsEndpoint } = await import("../transport/tls/tls-endpoint.ts");
  return await openTlsEndpoint({
    ...stores,
    readFile: (path) => diskFor(ports, "certificates").readFile(path),
    clock,
    timer,
    log,
    openEndpoints: tlsEndpoints,
  });
}
