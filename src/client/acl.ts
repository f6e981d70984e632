import {
  checkNoSurplus,
  integer,
  nonEmptyString,
  type OptionsOf,
  oneOf,
  options,
  type Schema,
  string,
} from "../base/arguments/index.ts";
import { aclEntryParts } from "../protocol/acl-text.ts";
import { aclEntries } from "../protocol/argument-schemas.ts";
import type { ACL } from "../protocol/records/data.ts";
import { MisuseError } from "./errors.ts";

/** Permission bits: what an entry of an ACL allows (client-protocol 6.1). */
export const Perms = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const;

const ANYONE = { scheme: "world", id: "anyone" } as const;

/** An ACL that grants every permission to everyone (`world:anyone:cdrwa`). It is the default for new znodes. */
export const OPEN_ACL: readonly ACL[] = [{ perms: Perms.all, id: ANYONE }];
/** An ACL that lets everyone read and nothing else (`world:anyone:r`). */
export const READ_ACL: readonly ACL[] = [{ perms: Perms.read, id: ANYONE }];
/**
 * An ACL that grants every permission to the znode's creator (`auth::cdrwa`). The client must be authenticated, with
 * `addAuth`, SASL or a TLS certificate.
 */
export const CREATOR_ACL: readonly ACL[] = [{ perms: Perms.all, id: { scheme: "auth", id: "" } }];

const LETTERS: readonly (readonly [string, number])[] = [
  ["c", Perms.create],
  ["d", Perms.delete],
  ["r", Perms.read],
  ["w", Perms.write],
  ["a", Perms.admin],
];

const bits: Schema<number> = integer();

/** Formats permission bits as letters, in the order that ZooKeeper's tools use. For example, 31 becomes `cdrwa`. */
export function formatPerms(perms: number): string {
  bits.check(perms, "formatPerms", "perms");
  return LETTERS.filter(([, bit]) => (perms & bit) !== 0)
    .map(([letter]) => letter)
    .join("");
}

/**
 * Parses permission letters into bits. For example, `crw` becomes 7.
 * @throws {@link MisuseError} if a letter is not one of c, d, r, w and a
 */
export function parsePerms(text: string): number {
  string.check(text, "parsePerms", "text");
  let perms = 0;
  for (const letter of text) {
    const bit = LETTERS.find(([known]) => known === letter)?.[1];
    if (bit === undefined)
      throw new MisuseError(`unknown permission "${letter}" in "${text}": use letters of cdrwa`);
    perms |= bit;
  }
  return perms;
}

/**
 * Parses `scheme:id:perms,…` as ZooKeeper's shell does. The scheme ends at the first colon and the permissions start
 * after the last one, so an id may contain colons (`digest:bob:hash=:cdrwa`) but not commas.
 * @throws {@link MisuseError} if an entry has fewer than two colons or an unknown permission
 */
export function parseAcl(text: string): ACL[] {
  string.check(text, "parseAcl", "text");
  return text.split(",").map((entry) => {
    const parts = aclEntryParts(entry);
    if (parts === undefined) throw new MisuseError(`"${entry}" is not an ACL entry: write scheme:id:perms`);
    return { perms: parsePerms(parts.perms), id: { scheme: parts.scheme, id: parts.id } };
  });
}

/** Formats an ACL as `scheme:id:perms,…`, the form that {@link parseAcl} reads. */
export function formatAcl(acl: readonly ACL[]): string {
  aclEntries.check(acl, "formatAcl", "acl");
  return acl.map(({ perms, id }) => `${id.scheme}:${id.id}:${formatPerms(perms)}`).join(",");
}

const DIGEST_ACL = options({
  /** The permissions, as letters of `cdrwa` or as bits of {@link Perms}. Default: all. */
  perms: string.or(integer({ from: 0, to: Perms.all })).default(Perms.all),
  /** The servers' `DigestAuthenticationProvider.digestAlg`. Default: "SHA1". */
  algorithm: oneOf("SHA1", "SHA-256", "SHA-384", "SHA-512", "SHA3-256", "SHA3-384", "SHA3-512").default(
    "SHA1",
  ),
});
/** Options for {@link digestAcl}. */
export interface DigestAclOptions extends OptionsOf<typeof DIGEST_ACL> {}

const secret: Schema<string> = string.secret();

/**
 * Returns an ACL for the clients that authenticate with `addAuth("digest", "user:password")`. It holds a hash, not the
 * password.
 * @example
 * ```ts
 * await zk.create("/db", { acl: [...digestAcl("alice", password), ...READ_ACL] });
 * ```
 * @throws {@link MisuseError} if `user` is empty or contains a colon
 */
export function digestAcl(user: string, password: string, options?: DigestAclOptions): ACL[] {
  checkNoSurplus("digestAcl", arguments, 3);
  nonEmptyString.check(user, "digestAcl", "user");
  secret.check(password, "digestAcl", "password");
  if (user.includes(":")) throw new MisuseError("digestAcl: user must not contain a colon");
  const { perms, algorithm } = DIGEST_ACL.read(options, "digestAcl");
  const hash = process
    .getBuiltinModule("node:crypto")
    .createHash(algorithm.replace("SHA-", "SHA").toLowerCase());
  const id = `${user}:${hash.update(`${user}:${password}`).digest("base64")}`;
  return [{ perms: typeof perms === "string" ? parsePerms(perms) : perms, id: { scheme: "digest", id } }];
}
