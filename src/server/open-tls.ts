import type { TlsEndpoint, TlsEndpointOptions } from "../transport/tls/tls-endpoint.ts";
import type { HostPorts } from "./host-ports.ts";

/** Reads one family of stores. The TLS modules are loaded only here, because most servers do not need them. */
export async function openTls(
  { disk, clock, timer, log, tlsEndpoints }: HostPorts,
  stores: Pick<TlsEndpointOptions, "settings" | "prefix" | "reloads" | "isClientPort">,
): Promise<TlsEndpoint> {
  const { openTlsEndpoint } = await import("../transport/tls/tls-endpoint.ts");
  return await openTlsEndpoint({
    ...stores,
    readFile: (path) => disk.readFile(path),
    clock,
    timer,
    log,
    openEndpoints: tlsEndpoints,
  });
}
