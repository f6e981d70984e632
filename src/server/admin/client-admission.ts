import type { HttpCaller } from "../../admin/dashboard-host.ts";
import type { Config } from "../../config/config.ts";
import { isAnyAddress } from "../../config/resolve-client-ports.ts";

const ADVICE = "or set admin.admitAllCallers=true to rely on ACLs alone";

/** An open client port. */
export interface ClientEntrance {
  /** The bound addresses, separated by commas. */
  readonly host: string;
  readonly isSecure: boolean;
}

/**
 * Says why no client port would admit the caller of the AdminServer, or returns undefined if one would. Many servers
 * rely on client certificates or on `clientPortAddress` instead of ACLs. The AdminServer must not be a way around them.
 */
export function admissionRefusal(
  caller: HttpCaller,
  entrances: readonly ClientEntrance[],
  { admin, tls }: Config,
): string | undefined {
  if (admin.admitsAllCallers) return undefined;
  const { localAddress, encryption } = caller;
  const reachable = reachableAt(localAddress, entrances);
  if (reachable.length === 0) {
    return `This server accepts no clients at ${localAddress}. Use an address at which it does, ${ADVICE}`;
  }
  const needsCertificate = tls.client.clientAuth === "need" && reachable.every(({ isSecure }) => isSecure);
  if (!needsCertificate || encryption?.certificate !== undefined) return undefined;
  return `This server only accepts clients with a certificate. Present one over HTTPS (admin.needClientAuth), ${ADVICE}`;
}

/** Refuses plain HTTP where a client would have to use TLS, even if it would need no certificate. */
export function plainTextRefusal(
  { localAddress, encryption }: HttpCaller,
  entrances: readonly ClientEntrance[],
  { admin }: Config,
): string | undefined {
  if (admin.admitsAllCallers || encryption !== undefined) return undefined;
  if (reachableAt(localAddress, entrances).some(({ isSecure }) => !isSecure)) return undefined;
  return `This server only accepts clients over TLS. Use HTTPS (admin.forceHttps), ${ADVICE}`;
}

function reachableAt(localAddress: string, entrances: readonly ClientEntrance[]): ClientEntrance[] {
  const isOnThisMachine = localAddress.startsWith("127.") || localAddress === "::1";
  return entrances.filter(
    ({ host }) =>
      isOnThisMachine || host.split(",").some((each) => isAnyAddress(each) || each === localAddress),
  );
}
