import { connectOptionsOf } from "../frame/connection.ts";
import type { Invocation } from "../frame/definition.ts";
import type { ConnectionFlags } from "../frame/flags.ts";
import { runZkCli } from "../shell/run-zk-cli.ts";

/** The shell's own options that take a value. */
const SHELL_VALUED = /^--?(server|timeout|client-configuration)$/;

/** `menagerie cli`: the shell, with the flags and variables for servers, TLS and credentials that all commands share. */
export function shellCommand({ args, variables }: Invocation<object>): Promise<number> {
  const { flags, rest } = takeSharedFlags(args);
  // The shell reads client properties itself. Of several values of one option, it takes the last.
  const { MENAGERIE_SERVER: server, MENAGERIE_CLIENT_CONFIGURATION: properties, ...others } = variables;
  const defaults = [
    ...(server ? ["-server", server] : []),
    ...(properties ? ["-client-configuration", properties] : []),
  ];
  const { tls, auth } = connectOptionsOf(flags, { ...others, CLIENT_JVMFLAGS: "", JVMFLAGS: "" });
  return runZkCli([...defaults, ...rest], variables, undefined, { tls, auth });
}

/** Takes the flags that Apache's shell lacks from the options before the command. */
function takeSharedFlags(args: readonly string[]): { flags: ConnectionFlags; rest: string[] } {
  const [waiting, rest] = [[...args], [] as string[]];
  let flags: ConnectionFlags = {};
  while (waiting[0]?.startsWith("-")) {
    const arg = waiting.shift()!;
    const [, name, attached] = /^--(ca|cert|key|auth|auth-file)(?:=(.*))?$/s.exec(arg) ?? [];
    const value = name && (attached ?? waiting.shift());
    if (arg === "--tls") flags = { ...flags, tls: true };
    else if (!value) rest.push(arg, ...waiting.splice(0, SHELL_VALUED.test(arg) ? 1 : 0));
    else if (name === "auth") flags = { ...flags, auth: [...(flags.auth ?? []), value] };
    else flags = { ...flags, [name === "auth-file" ? "authFile" : name!]: value };
  }
  return { flags, rest: [...rest, ...waiting] };
}
