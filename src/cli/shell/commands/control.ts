// The commands that act on the shell or its session, and not on the tree.

import { VERSION_TEXT } from "../../../base/version.ts";
import { AuthFailedError } from "../../../client/errors.ts";
import { printableData } from "../../../tools/printable.ts";
import { CliError } from "../../frame/cli-error.ts";
import { LITERAL_ARGS, type ShellCommand } from "../command.ts";

/** `connect [host:port]`: opens a new session, by default on the same servers, without waiting for the connection. */
export const connect: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  run: ({ args }, { shell }) => shell.connect(args[0]),
};

/** `close`: closes the session; the shell continues without one. */
export const close: ShellCommand = {
  argsMin: 0,
  async run(_args, context) {
    await context.shell.close();
    return { closed: true };
  },
};

/** `quit` and `exit`: closes the session and exits the shell. */
export const quit: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  run: (_args, { shell }) => shell.quit(),
};

/**
 * `addauth scheme auth`: adds credentials to the session. It prints nothing. If the server rejects them, an AuthFailed
 * event follows and the session can no longer be used.
 */
export const addAuth: ShellCommand = {
  argsMin: 1,
  argsMax: 2,
  async run(args, context) {
    const [scheme = "", auth = null] = args.args;
    try {
      await context.client.addAuth(scheme, auth);
      return { scheme, accepted: true };
    } catch (error) {
      if (!(error instanceof AuthFailedError)) throw error;
      return { scheme, accepted: false };
    }
  },
};

/** `whoami`: prints the identities of this connection. The list is empty while the connection is suspended. */
export const whoami: ShellCommand = {
  argsMin: 0,
  async run(_args, context) {
    const identities = context.client.state === "suspended" ? [] : await context.client.whoAmI();
    context.out("Auth scheme: User");
    for (const { scheme, user } of identities) context.out(printableData(`${scheme}: ${user}`));
    return { identities: identities.map(({ scheme, user }) => ({ scheme, user })) };
  },
};

/** `version`: prints the version of this shell. */
export const version: ShellCommand = {
  argsMin: 0,
  async run(args, context) {
    if (args.args.length > 0) throw new CliError("version ");
    context.out(`ZooKeeper CLI version: ${VERSION_TEXT}`);
    return { version: VERSION_TEXT };
  },
};

/** `history`: prints the last eleven commands with their numbers. */
export const history: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  async run(_args, context) {
    const lines = context.shell.recentLines();
    for (const { number, text } of lines) context.out(`${number} - ${text ?? "null"}`);
    return lines.map(({ number, text }) => ({ number, text: text ?? null }));
  },
};

/** `redo cmdno`: runs a command from the history again. Without a number it does nothing. */
export const redo: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const [number] = args.args;
    if (number !== undefined) await context.shell.redo(number);
  },
};

/** `help [command]`: prints the usage on standard output. */
export const help: ShellCommand = {
  options: LITERAL_ARGS,
  argsMin: 0,
  argsMax: 1,
  async run(args, context) {
    const lines = await context.shell.help(args.args[0]);
    for (const line of lines) context.out(line);
    return { usage: lines };
  },
};
