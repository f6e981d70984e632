// Compares the identity that another server has proved with the `server.N` lines of the configuration
// (docs/internals/security.md#server-identities).
import { canonicalHost } from "../../../base/certificate-hosts.ts";
import type { QuorumView } from "../../../core/quorum/quorum-view.ts";
import { isWildcardHost } from "../wildcard-hosts.ts";

/** `service/host@REALM`, with exactly these three parts and without escapes. */
const SERVICE_PRINCIPAL = /^[^/@\\]+\/([^/@\\]+)@[^/@\\]+$/;
const HOST_PLACEHOLDER = /^([^/@]+)\/_HOST(@[^/@]+)?$/;

/** The hosts of server `sid`, or of all servers, in the committed and in the proposed configuration, without wildcards. */
export function hostsOf({ committed, lastSeen }: QuorumView, sid?: number): string[] {
  const servers = [...committed.servers, ...(lastSeen?.servers ?? [])].filter(({ id }) => id === (sid ?? id));
  const hosts = servers.flatMap(({ addresses }) => addresses.map(({ host }) => canonicalHost(host)));
  return [...new Set(hosts)].filter((host) => !isWildcardHost(host));
}

/** The principal of the server at `host`, according to `quorum.auth.kerberos.servicePrincipal`. */
export function servicePrincipalAt(configured: string, host: string): string {
  return configured.replace(
    HOST_PLACEHOLDER,
    (_, service, realm = "") => `${service}/${host.toLowerCase()}${realm}`,
  );
}

/**
 * Why a Kerberos principal may not act as server `sid`; undefined if it may. Its host must be in the configuration.
 * If every server has its own principal (`_HOST`), the host must be that of the very server it claims to be.
 *
 * @param sid undefined while the peer has not said which server it is
 * @param nameOf the name that the host of a server line has in principals
 */
export function principalRejection(
  principal: string,
  sid: number | undefined,
  view: QuorumView,
  servicePrincipal: string,
  nameOf: (host: string) => string = (host) => host,
): string | undefined {
  const its = `its principal ${JSON.stringify(principal)}`;
  const host = SERVICE_PRINCIPAL.exec(principal)?.[1];
  // Apache once skipped the check for a principal without a host, which let every user of the realm join
  // (CVE-2023-44981).
  if (host === undefined) return `${its} does not have the form service/host@REALM`;
  if (!hostsOf(view).map(nameOf).includes(canonicalHost(host)))
    return `${its} names a host that is in no server.N line`;
  if (sid === undefined || !HOST_PLACEHOLDER.test(servicePrincipal)) return undefined;
  const hosts = hostsOf(view, sid).map(nameOf);
  if (hosts.length === 0 || hosts.includes(canonicalHost(host))) return undefined;
  return falseClaim(sid, hosts, its);
}

/**
 * Why a principal of the form `service/host@REALM` is not a server's; undefined if it is. Other services on a member's
 * host have such principals too, and any trusted realm can issue them.
 *
 * @param configured the principals that this server logs in with and dials, which all members share but for the host
 * @param accepting those that it accepts tickets for. Only their realms count, because a keytab can be shared.
 */
export function foreignPrincipalRejection(
  principal: string,
  configured: readonly string[],
  accepting: readonly string[],
): string | undefined {
  const its = `its principal ${JSON.stringify(principal)}`;
  const serviceOf = (name: string): string => name.split(/[/@]/)[0]!;
  const services = new Set(configured.map(serviceOf));
  const realms = new Set([...configured, ...accepting].flatMap((name) => name.split("@").slice(1)));
  const advice =
    "Name a principal of the same service and realm in the section QuorumLearner of every member";
  if (!services.has(serviceOf(principal)))
    return `${its} is not of the service ${[...services].join(" or ")}. ${advice}`;
  if (!realms.has(principal.split("@")[1]!))
    return `${its} is not of the realm ${[...realms].join(" or ")}. ${advice}`;
  return undefined;
}

/** The log message for a peer whose `credential` belongs to another host than the server that it claims to be. */
export function falseClaim(sid: number, hosts: readonly string[], credential: string): string {
  return `it claims to be server ${sid} (${hosts.join(", ")}), but ${credential} belongs to another host`;
}
