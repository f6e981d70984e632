// Decides who may access the data at all. The client ports, the HTTP API and the dashboard all use it.
import type { AuthId } from "../auth/auth-scheme.ts";

const ADVICE = "or set admin.admitAllCallers=true to rely on ACLs alone";

/** An open client port. */
export interface ClientEndpoint {
  /** The bound addresses, separated by commas. */
  readonly host: string;
  readonly isSecure: boolean;
}

/** What the client ports require of a connection. */
export interface PortRules {
  readonly endpoints: readonly ClientEndpoint[];
  /** `ssl.clientAuth=need` */
  readonly needsCertificate: boolean;
  /** `admin.admitAllCallers` */
  readonly admitsAllCallers: boolean;
  /** Whether a bound address stands for all addresses of the machine. */
  isAnyAddress(host: string): boolean;
}

/** How a caller has reached the AdminServer. */
interface Arrival {
  readonly localAddress: string;
  /** Undefined for plain HTTP. */
  readonly encryption: { readonly certificate: object | undefined } | undefined;
}

/** Whether these identities satisfy `enforce.auth.schemes` and `sessionRequireClientSASLAuth`. */
export function hasRequiredLogin(
  requiredSchemes: readonly string[],
  ids: readonly Pick<AuthId, "scheme">[],
): boolean {
  return requiredSchemes.length === 0 || ids.some(({ scheme }) => requiredSchemes.includes(scheme));
}

/**
 * Returns why no client port would admit a caller of the AdminServer, or undefined if one would. Many servers rely on
 * TLS or on `clientPortAddress` instead of ACLs. The AdminServer must not be a way around them.
 */
export function whyNotAdmitted({ localAddress, encryption }: Arrival, rules: PortRules): string | undefined {
  if (rules.admitsAllCallers) return undefined;
  const isOnThisMachine = localAddress.startsWith("127.") || localAddress === "::1";
  const reachable = rules.endpoints.filter(
    ({ host }) =>
      isOnThisMachine || host.split(",").some((each) => rules.isAnyAddress(each) || each === localAddress),
  );
  if (reachable.length === 0)
    return `This server accepts no clients at ${localAddress}. Use an address at which it does, ${ADVICE}`;
  if (reachable.some(({ isSecure }) => !isSecure)) return undefined;
  if (rules.needsCertificate && encryption?.certificate === undefined)
    return `This server only accepts clients with a certificate. Present one over HTTPS (admin.needClientAuth), ${ADVICE}`;
  if (encryption === undefined)
    return `This server only accepts clients over TLS. Use HTTPS (admin.forceHttps), ${ADVICE}`;
  return undefined;
}
