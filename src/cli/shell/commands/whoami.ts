import { printableData } from "../../../tools/printable.ts";
import { NO_OPTIONS, type ShellCommand } from "../command.ts";

/** `whoami`: prints the identities of this connection. The list is empty while the connection is suspended. */
export const whoami: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 0,
  argsMax: 0,
  async run(_args, context) {
    const identities = context.client.state === "suspended" ? [] : await context.client.whoAmI();
    context.out("Auth scheme: User");
    for (const { scheme, user } of identities) context.out(printableData(`${scheme}: ${user}`));
    return { identities: identities.map(({ scheme, user }) => ({ scheme, user })) };
  },
};
