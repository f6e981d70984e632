import type { TlsEndpoint, TlsEndpointOptions } from "../transport/tls/tls-endpoint.ts";
import { diskFor } from "./disk/optional-disks.ts";
import type { HostPorts } from "./host-ports.ts";

/** Reads one family of stores. The TLS modules are loaded only here, because most servers do not need them. */
export async function openTls(
  ports: HostPorts,
  stores: Pick<TlsEndpointOptions, "settings" | "prefix" | "reloads" | "isClientPort">,
): Promise<TlsEndpoint> {
  const { clock, timer, log, tlsEndpoints } = ports;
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
