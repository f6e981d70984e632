import type { LoadedTrust } from "../../admin/insights.ts";
import type { HostPorts } from "../host-ports.ts";

/** The checksums of the CAs and revocation lists that the server's TLS ports have loaded. */
export function loadedTrust({ tlsEndpoints = new Set() }: Pick<HostPorts, "tlsEndpoints">): LoadedTrust {
  const byKey: Record<string, Set<string>> = {};
  // Several ports can read the same keys, and one of them may have reloaded its files while another has not.
  for (const { prefix, checksums } of [...tlsEndpoints].flatMap((endpoint) => endpoint.loadedTrust())) {
    (byKey[`${prefix}trustStore`] ??= new Set()).add(checksums.authorities);
    (byKey[`${prefix}crl`] ??= new Set()).add(checksums.revocations);
  }
  return Object.fromEntries(Object.entries(byKey).map(([key, all]) => [key, [...all].sort().join("+")]));
}
