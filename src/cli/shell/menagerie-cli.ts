import { connectOptionsOf, requireUsableTls } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { type LongOptionTable, takeLongOptions } from "./parsing/long-options.ts";
import { runZkCli } from "./run-zk-cli.ts";

/** The flags that Apache's shell lacks. They come before the command. */
const SHARED_FLAGS: LongOptionTable = {
  valued: ["ca", "cert", "key", "auth", "auth-file"],
  flags: ["tls"],
  isEnd: (arg) => !arg.startsWith("-"),
  shellValued: /^--?(server|timeout|client-configuration)$/,
};

/** `menagerie cli`: the shell, with the flags and variables for servers, TLS and credentials that all commands share. */
export async function shellCommand({
  args,
  variables,
}: Pick<Invocation<object>, "args" | "variables">): Promise<number> {
  const { rest, has, value, values } = takeLongOptions(args, SHARED_FLAGS);
  const flags: ConnectionFlags = {
    tls: has("tls") || undefined,
    ca: value("ca"),
    cert: value("cert"),
    key: value("key"),
    auth: has("auth") ? values("auth") : undefined,
    authFile: value("auth-file"),
  };
  // The shell reads client properties itself. Of several values of one option, it takes the last.
  const { MENAGERIE_SERVER: server, MENAGERIE_CLIENT_CONFIGURATION: properties, ...others } = variables;
  const defaults = [
    ...(server ? ["-server", server] : []),
    ...(properties ? ["-client-configuration", properties] : []),
  ];
  const { tls, auth } = connectOptionsOf(flags, { ...others, CLIENT_JVMFLAGS: "", JVMFLAGS: "" });
  await requireUsableTls({ tls });
  return runZkCli([...defaults, ...rest], variables, undefined, { tls, auth });
}
