import { createHash } from "node:crypto";
import { type Client, type Identity, Perms } from "../../client/index.ts";
import { absence } from "../failure.ts";

/** What the servers' data says about a digest password. */
export type Proof = "right" | "wrong" | "unknown";

/** The usual values of `DigestAuthenticationProvider.digestAlg`. */
const ALGORITHMS = ["sha1", "sha256", "sha3-256"];

/** The znode whose ACL names the operators besides the administrator. */
const OPERATORS_PATH = "/operators";

/** A digest login, and the znodes that its user works on. */
export interface DigestLogin {
  readonly user: string;
  readonly password: string;
  /** The znode that the user is looking at. Its ACL may confirm the password. */
  readonly path: string;
  /** The `path` of the sign-in that has ended, and that this one renews. */
  readonly earlierPath?: string | undefined;
}

/** Like {@link proveDigest}, with all the ACLs that count for a login. */
export async function proveLogin(
  client: Client,
  login: DigestLogin,
  isForbiddenWithout: (path: string) => Promise<boolean>,
): Promise<Proof> {
  const { path, earlierPath = OPERATORS_PATH } = login;
  const proof = await proveDigest(client, login, [path, "/"], isForbiddenWithout);
  // These may still name a former password, so they do not overrule an ACL by which this one is wrong.
  const further = [...new Set([earlierPath, OPERATORS_PATH])];
  return proof === "unknown" ? proveDigest(client, login, further, isForbiddenWithout) : proof;
}

/**
 * Looks for evidence about a digest password. ZooKeeper accepts every digest password and only derives an identity from
 * it. A password is right if that identity is the super user, or if the ACL of one of `paths` names it.
 *
 * @param client has sent the credentials
 * @param isForbiddenWithout whether the same caller is denied a znode's ACL without the credentials
 */
export async function proveDigest(
  client: Client,
  { user, password }: { readonly user: string; readonly password: string },
  paths: readonly string[],
  isForbiddenWithout: (path: string) => Promise<boolean>,
): Promise<Proof> {
  // A super identity that has a name comes from a certificate, which may be the dashboard's own.
  const isSuper = (id: Identity): boolean => id.scheme === "super" && id.user === "";
  if (user === "super" && (await client.whoAmI()).some(isSuper)) return "right";
  const ownIds = ALGORITHMS.map(
    (name) => `${user}:${createHash(name).update(`${user}:${password}`).digest("base64")}`,
  );
  let proof: Proof = "unknown";
  for (const path of paths) {
    const result = await client.getAcl(path).catch(absence);
    if (typeof result === "string") continue;
    const entries = result.acl.filter(({ id }) => id.scheme === "digest" && id.id?.startsWith(`${user}:`));
    if (entries.length === 0) continue;
    if (entries.some(({ id }) => ownIds.includes(id.id!)) || (await isForbiddenWithout(path))) return "right";
    // Either the hash is visible and differs, or it is hidden although the right password would have revealed it.
    if (entries.every(({ id, perms }) => id.id !== `${user}:x` || (perms & Perms.admin) !== 0))
      proof = "wrong";
  }
  return proof;
}
