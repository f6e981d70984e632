import type { CertificateNames } from "../../base/certificate-names.ts";

/** One identity of a connection. */
export interface AuthId {
  readonly scheme: string;
  readonly id: string;
}

/** What a scheme may know of the connection that authenticates. */
export interface AuthPeer {
  /** Address as text, without port. */
  readonly peerAddress: string;
  /** The names in the client's verified certificate, or undefined if it presented none. */
  readonly certificate: CertificateNames | undefined;
}

/** The result of an auth packet: new identities (possibly none), AUTHFAILED and a close, or a close without a reply. */
export type AuthResult =
  | { readonly outcome: "accepted"; readonly ids: readonly AuthId[] }
  | { readonly outcome: "failed"; readonly reason: string }
  | { readonly outcome: "closed"; readonly reason: string };

/** An authentication scheme, which proves identities and matches them against ACLs (client-protocol 6.4). */
export interface AuthScheme {
  readonly name: string;
  /** Whether its ids take the place of scheme `auth` in an ACL. */
  readonly isAuthenticated: boolean;
  /** Whether `id` is valid in an ACL entry of this scheme. */
  isValid(id: string): boolean;
  /** Whether the identity `id` matches the ACL entry `aclId`. Both belong to this scheme. */
  matches(id: string, aclId: string): boolean;
  /** An auth packet (opcode 100) of this scheme arrived. */
  authenticate(auth: Uint8Array | null, peer: AuthPeer): AuthResult;
  /** Identities that a connection of `peer` has from the start. */
  idsAtAccept(peer: AuthPeer): readonly AuthId[];
  /** The part of an id that names a user (whoAmI, audit log). */
  userName(id: string): string;
}

/** Bypasses every ACL; no scheme of this name exists, so no ACL entry can hold it. */
export const SUPER_SCHEME = "super";

/** The most identities per connection. Apache has no limit, but each one costs memory, and time in every ACL check. */
export const CONNECTION_IDS_MAX = 1000;

/** The shared empty list of identities. */
export const NO_IDS: readonly AuthId[] = Object.freeze([]);

/** Adds `more` to `ids` without duplicates; returns `ids` itself when nothing is new, so that it can be shared. */
export function mergeIds(ids: readonly AuthId[], more: readonly AuthId[]): readonly AuthId[] {
  let merged = ids;
  for (const id of more) {
    if (!merged.some((known) => known.scheme === id.scheme && known.id === id.id)) merged = [...merged, id];
  }
  return merged;
}

/** Names an identity for operators, such as `digest:alice`. It has no secret, and is undefined for a mere address. */
export function identityNameOf({ scheme, id }: AuthId): string | undefined {
  if (scheme === "ip" || scheme === SUPER_SCHEME) return undefined;
  if (scheme === "key") return scheme;
  return `${scheme}:${scheme === "digest" ? id.split(":", 1)[0] : id}`;
}
