import type { AdminCredential, ListingCaller } from "./admin-view.ts";
import type { HttpCaller } from "./dashboard-host.ts";
import type { CommandViewer } from "./insights-source.ts";

/** What gives a caller the identities that it would have on a client port: its address, certificate and login. */
export function credentialsOf(
  { address, encryption }: Pick<HttpCaller, "address" | "encryption">,
  login: AdminCredential | null = null,
): AdminCredential[] {
  const peer = { credential: null, remoteHost: address, certificate: encryption?.certificate };
  return [{ ...peer, scheme: "ip" }, { ...peer, scheme: "x509" }, ...(login ? [login] : [])];
}

/** Undefined for a member, which sees everything. */
export function listingCallerOf(viewer: CommandViewer): ListingCaller | undefined {
  if (viewer === "member") return undefined;
  return { credentials: credentialsOf(viewer.caller, viewer.credential), arrival: viewer.caller };
}
