import {
  canonicalHost,
  certificateHosts,
  certificateMatchesHost,
  isAddressText,
} from "../../base/certificate-hosts.ts";
import type { CertificateNames } from "../../base/certificate-names.ts";
import { type ResolveHost, resolveBySystem, SERVER_ADDRESSES } from "../sockets/address-cache.ts";
import { oneLine, type Rejection } from "./rejection.ts";

/** The host that a certificate must have been issued for. One match is enough. */
export interface ExpectedHost {
  /** The name or address that was dialed. It is compared as text. */
  readonly host?: string | undefined;
  /** The peer's address. It matches if the certificate has it, or has a name that resolves to it. */
  readonly address?: string | undefined;
  /** Names from the configuration. They are tried first, and give a wildcard something to stand for. */
  readonly knownHosts?: readonly string[] | undefined;
}

/** How many names of one certificate are resolved. */
const LOOKUPS_MAX = 16;

/**
 * Checks a certificate from a trusted CA against the peer's host. Resolves to undefined when it matches.
 *
 * There is never a reverse look-up, because the owner of an address decides what it returns (CVE-2026-24281). Only
 * names that the CA has signed are resolved.
 */
export async function hostRejection(
  names: CertificateNames,
  { host, address, knownHosts = [] }: ExpectedHost,
  // Members must recognise each other while the name service is down. A client whose name is withdrawn is rejected.
  resolve: ResolveHost = knownHosts.length > 0 ? SERVER_ADDRESSES.resolve : resolveBySystem,
): Promise<Rejection | undefined> {
  const fits = (candidate: string | undefined) =>
    candidate !== undefined && certificateMatchesHost(names, candidate);
  if (fits(host) || fits(address)) return undefined;
  const hosts = certificateHosts(names);
  // A member that is gone may have no address, and its lookup may hang, so the one that had this address comes first.
  const hadAddress = (name: string) => Number(SERVER_ADDRESSES.known(name)?.includes(address ?? "") ?? false);
  const candidates = [...knownHosts.filter(fits), ...hosts].sort((a, b) => hadAddress(b) - hadAddress(a));
  if (address !== undefined && (await anyResolvesTo(address, candidates, resolve))) return undefined;
  const detail = `it names ${oneLine(hosts.join(", ")) || "no host"}, not ${canonicalHost(host ?? address ?? "")}`;
  return {
    code: "WRONG_HOST",
    reason: `its certificate (${oneLine(names.subject)}) was issued for another host: ${detail}`,
  };
}

/** One look-up at a time: they share Node's few threads with the writes of the transaction log. */
async function anyResolvesTo(
  address: string,
  hosts: readonly string[],
  resolve: ResolveHost,
): Promise<boolean> {
  const names = [...new Set(hosts)].filter((host) => /^[\w.-]+$/.test(host) && !isAddressText(host));
  for (const name of names.slice(0, LOOKUPS_MAX)) {
    const addresses = await resolve(name).catch(() => []);
    if (addresses.map(canonicalHost).includes(canonicalHost(address))) return true;
  }
  return false;
}
