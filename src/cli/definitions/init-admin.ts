import { CliError } from "../frame/cli-error.ts";
import { defineCommand } from "../frame/definition.ts";
import { JSON_FLAG, SERVER_FLAGS, type SessionFlags } from "../frame/flags.ts";

const CONNECT_TIMEOUT_MS = 30_000;

const STAYS_OPEN =
  "The data stays open: any client that can connect can still read, change and delete znodes with an open ACL. " +
  "Restrict subtrees with `menagerie rule`, and require certificates as `menagerie init` does.";

/** `menagerie init-admin USER` */
export const initAdminCommand = defineCommand<SessionFlags>({
  name: "init-admin",
  group: "security",
  summary: "create the first administrator, who may back up and restore",
  details:
    "The user gets all permissions on /. Other clients lose only the permission to change the ACL of /. " +
    "The command fails if an administrator already exists. The password is read from the terminal, or " +
    `from the first line of standard input. ${STAYS_OPEN}`,
  args: [{ syntax: "<user>", description: "the name of a digest user" }],
  flags: [...SERVER_FLAGS, JSON_FLAG],
  examples: ["menagerie init-admin root", "menagerie init-admin root --server zk1:2181"],
  async run(invocation) {
    const { args, flags, variables, output, readInput } = invocation;
    const [{ checkUserName, initAdmin }, { withSession }, { serverOf }, { promptNewPassword }, { Readable }] =
      await Promise.all([
        import("../commands/init-admin.ts"),
        import("../znodes/session.ts"),
        import("../frame/connection.ts"),
        import("../password-prompt.ts"),
        import("node:stream"),
      ]);
    const user = args[0]!;
    checkUserName(user);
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
      out(STAYS_OPEN);
      return { user, created: isNew };
    });
  },
});
