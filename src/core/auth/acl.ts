import { ErrorCode } from "../../protocol/error-code.ts";
import type { ACL } from "../../protocol/records/data.ts";
import { type AuthId, type AuthScheme, SUPER_SCHEME } from "./auth-scheme.ts";
import { Perms, permsToText } from "./perms.ts";

/**
 * Limits the size of the ACL that one request can store. No request can hold this many entries; only many `auth`
 * entries, each expanded to many identities, can reach it.
 */
const ACL_ENTRIES_MAX = 100_000;

/** The result of checking a request's ACL: the list to store, or the reason to reject it. */
export type FixedAcl = { readonly acl: readonly ACL[] } | { readonly err: ErrorCode };

/** Makes access decisions from ACLs (client-protocol 6.2, 6.3, 6.8). It does not depend on the tree. */
export class AccessControl {
  readonly #schemes = new Map<string, AuthScheme>();
  readonly #skipsAcl: boolean;

  /** @param skipACL allow everything (`zookeeper.skipACL`) */
  constructor(schemes: readonly AuthScheme[], skipsAcl: boolean) {
    for (const scheme of schemes) this.#schemes.set(scheme.name, scheme);
    this.#skipsAcl = skipsAcl;
  }

  scheme(name: string): AuthScheme | undefined {
    return this.#schemes.get(name);
  }

  schemes(): Iterable<AuthScheme> {
    return this.#schemes.values();
  }

  /** Whether `acl` grants at least one of the bits of `perms` to a client with these identities. */
  allows(acl: readonly ACL[] | null, perms: number, ids: readonly AuthId[]): boolean {
    if (this.#skipsAcl || acl === null || acl.length === 0) return true;
    for (let i = 0; i < ids.length; i++) {
      if (ids[i]!.scheme === SUPER_SCHEME) return true;
    }
    for (let i = 0; i < acl.length; i++) {
      const entry = acl[i]!;
      if ((entry.perms & perms) !== 0 && this.names(entry, ids)) return true;
    }
    return false;
  }

  /** Whether an entry applies to a client with these identities. */
  names(entry: ACL, ids: readonly AuthId[]): boolean {
    const { scheme, id } = entry.id;
    if (scheme === "world" && id === "anyone") return true;
    if (scheme === null || id === null) return false;
    const provider = this.#schemes.get(scheme);
    if (provider === undefined) return false;
    for (let i = 0; i < ids.length; i++) {
      if (ids[i]!.scheme === scheme && provider.matches(ids[i]!.id, id)) return true;
    }
    return false;
  }

  /**
   * The ACL that create and setACL store for what the client sent: duplicates dropped, `auth` replaced, entries
   * checked.
   */
  fixUp(acl: readonly ACL[] | null, ids: readonly AuthId[]): FixedAcl {
    if (acl === null || acl.length === 0) return INVALID;
    if (acl.length === 1 && isOpen(acl[0]!)) return OPEN;
    const fixed: ACL[] = [];
    for (const entry of withoutDuplicates(acl)) {
      const err = this.#fixEntry(entry, ids, fixed);
      if (err !== ErrorCode.OK) return { err };
    }
    return { acl: fixed };
  }

  #fixEntry(entry: ACL, ids: readonly AuthId[], fixed: ACL[]): ErrorCode {
    const { scheme, id } = entry.id;
    if (scheme === null) return ErrorCode.INVALIDACL;
    // The id of an `auth` entry is ignored, and kazoo omits it.
    if (scheme === "auth") return this.#expandAuth(entry.perms, ids, fixed);
    const provider = this.#schemes.get(scheme);
    if (provider === undefined && scheme !== "world") return ErrorCode.INVALIDACL;
    if (id === null) return ErrorCode.MARSHALLINGERROR;
    if (provider === undefined ? id !== "anyone" : !provider.isValid(id)) return ErrorCode.INVALIDACL;
    fixed.push(entry);
    return ErrorCode.OK;
  }

  #expandAuth(perms: number, ids: readonly AuthId[], fixed: ACL[]): ErrorCode {
    let err: ErrorCode = ErrorCode.INVALIDACL;
    for (const id of ids) {
      if (this.#schemes.get(id.scheme)?.isAuthenticated !== true) continue;
      if (fixed.length >= ACL_ENTRIES_MAX) return ErrorCode.INVALIDACL;
      fixed.push({ perms, id });
      err = ErrorCode.OK;
    }
    return err;
  }

  /** `bob` for `digest:bob:<hash>`; the whole id for most schemes; "" for the super user of scheme digest. */
  userName(id: AuthId): string {
    return this.#schemes.get(id.scheme)?.userName(id.id) ?? id.id;
  }
}

const INVALID: FixedAcl = Object.freeze({ err: ErrorCode.INVALIDACL });
const OPEN: FixedAcl = Object.freeze({
  acl: Object.freeze([
    Object.freeze({ perms: Perms.ALL, id: Object.freeze({ scheme: "world", id: "anyone" }) }),
  ]),
});

function isOpen(entry: ACL): boolean {
  return entry.perms === Perms.ALL && entry.id.scheme === "world" && entry.id.id === "anyone";
}

function withoutDuplicates(acl: readonly ACL[]): readonly ACL[] {
  if (acl.length === 1) return acl;
  const seen = new Set<string>();
  return acl.filter((entry) => {
    const before = seen.size;
    return seen.add(JSON.stringify([entry.perms, entry.id.scheme, entry.id.id])).size > before;
  });
}

/** The ACL as a client without ADMIN sees it: each digest hash is replaced by `x` (client-protocol 6.8). */
export function maskAcl(acl: readonly ACL[]): readonly ACL[] {
  return acl.map((entry) => {
    const { scheme, id } = entry.id;
    if (scheme !== "digest" || id === null) return entry;
    const colon = id.indexOf(":");
    return colon < 0 ? entry : { perms: entry.perms, id: { scheme, id: `${id.slice(0, colon)}:x` } };
  });
}

/** `scheme:id:perms` of every entry, concatenated without a separator: the audit log's spelling. */
export function aclToText(acl: readonly ACL[]): string {
  return acl.map((entry) => `${entry.id.scheme}:${entry.id.id}:${permsToText(entry.perms)}`).join("");
}
