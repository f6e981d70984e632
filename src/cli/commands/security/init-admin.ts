import { Readable } from "node:stream";
import type { Secret } from "../../../base/secret.ts";
import type { Client } from "../../../client/client.ts";
import { type ACL, CREATOR_ACL, Perms } from "../../../client/index.ts";
import { isCode } from "../../../protocol/is-code.ts";
import { CliError } from "../../frame/cli-error.ts";
import { serverOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { SessionFlags } from "../../frame/flags.ts";
import { promptNewPassword } from "../../frame/password-prompt.ts";
import { WITHOUT_LOGIN } from "../../frame/wording.ts";
import { withSession } from "../../session/with-session.ts";

const CONNECT_TIMEOUT_MS = 30_000;

const HAS_ADMINISTRATOR = `There is an administrator already, and nothing was changed. To add a user, run \`menagerie acl set / ACL\` with the administrator's --auth-file. ${WITHOUT_LOGIN}.`;

/** `menagerie init-admin USER`. It ends with the `caveat` that its help has too. */
export async function initAdminCommand(
  invocation: Invocation<SessionFlags>,
  caveat: string,
): Promise<number> {
  const { args, flags, variables, output, readInput } = invocation;
  const user = args[0]!;
  // Neither an ACL nor the shell's notation for one could hold such a name.
  if (!/^[^\s:,\p{Cc}]+$/u.test(user))
    throw new CliError(
      "A user name has no colon, comma, space or control character. The password is read separately.",
    );
  if (/\/./.test(serverOf(flags, variables)))
    throw new CliError("The administrator belongs to the real root, so --server must have no chroot");
  const input = process.stdin.isTTY ? process.stdin : Readable.from([await readInput()]);
  const password = await promptNewPassword(input, `New password of ${user}`, output.err);
  if (password === undefined) throw new CliError("No password was given, and nothing was changed.");
  // Credentials from the environment would be further identities of the session.
  const own = { ...variables, MENAGERIE_AUTH: undefined, MENAGERIE_AUTH_FILE: undefined };
  return withSession({ ...invocation, variables: own }, async ({ client, connection, out }) => {
    // The login comes first, and alone it would wait for a connection without ever failing.
    await connection.ready(CONNECT_TIMEOUT_MS);
    const isNew = await initAdmin(client, user, password);
    out(`${user} is the administrator ${isNew ? "now" : "already"}.`);
    out(`Save ${user}:PASSWORD in a private file, and pass that with --auth-file or MENAGERIE_AUTH_FILE.`);
    out(caveat);
    return { user, created: isNew };
  });
}

/**
 * Makes a digest user the first administrator: it gets all permissions on `/`, and `world:anyone` loses only the
 * permission to change that ACL. Resolves with false if the user was the administrator already.
 *
 * The server computes the hash, and the user's entry is confirmed before anybody loses a permission. So neither another
 * digest algorithm nor an interruption can lock everybody out. Both writes depend on the version of the ACL.
 */
export async function initAdmin(
  client: Pick<Client, "addAuth" | "getAcl" | "setAcl">,
  user: string,
  password: Secret,
): Promise<boolean> {
  const isUsers = ({ id }: ACL): boolean => id.scheme === "digest" && (id.id ?? "").startsWith(`${user}:`);
  const isWorld = ({ id }: ACL): boolean => id.scheme === "world";
  const administers = ({ perms }: ACL): boolean => (perms & Perms.admin) !== 0;
  await client.addAuth("digest", `${user}:${password.reveal()}`);
  try {
    const { acl, stat } = await client.getAcl("/");
    if (!acl.some((entry) => isWorld(entry) && administers(entry))) {
      // The server hides the hashes from anybody who is not an administrator.
      if (acl.some((entry) => isUsers(entry) && administers(entry) && !entry.id.id?.endsWith(":x")))
        return false;
      throw new CliError(HAS_ADMINISTRATOR, 1, "NOAUTH");
    }
    const others = acl.filter((entry) => !isUsers(entry));
    const { aversion } = await client.setAcl("/", [...others, ...CREATOR_ACL], { aversion: stat.aversion });
    // `auth` stands for every identity of this session, but only the named user is to stay.
    const own = (await client.getAcl("/")).acl.filter(isUsers);
    if (own.length !== 1)
      throw new CliError(`The server did not add ${user} to the ACL of /. It is still open.`);
    const restricted = others
      .map((entry) => (isWorld(entry) ? { ...entry, perms: entry.perms & ~Perms.admin } : entry))
      .filter(({ perms }) => perms !== 0);
    await client.setAcl("/", [...own, ...restricted], { aversion });
    return true;
  } catch (error) {
    if (isCode(error, "NOAUTH")) throw new CliError(HAS_ADMINISTRATOR, 1, "NOAUTH");
    if (!isCode(error, "BADVERSION")) throw error;
    throw new CliError(
      "Another client changed the ACL of / concurrently. Run the command again.",
      1,
      "BADVERSION",
    );
  }
}
