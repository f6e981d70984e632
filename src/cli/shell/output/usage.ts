import type { ShellCommand } from "../command.ts";
import { COMMANDS, type CommandRow } from "../command-table.ts";

/** Returns the usage of Apache's commands, followed by our own. Deprecated commands still work but are not listed. */
export function usageLines(): string[] {
  const lines = (origin: CommandRow["origin"]): string[] =>
    COMMANDS.filter((row) => row.origin === origin).map((row) => `\t${row.name} ${row.usage}`);
  return [
    "ZooKeeper -server host:port -client-configuration properties-file cmd args",
    ...lines("apache"),
    ...lines("ours"),
  ];
}

/**
 * Returns the message for a command with too few arguments: its synopsis, plus its options if Apache 3.9 lists them.
 */
export function synopsis(row: CommandRow, command: ShellCommand): string {
  const line = `${row.name} ${row.usage}`;
  if (row.listsOptions !== true) return line;
  const options = (command.options?.rows ?? [])
    .filter(({ isOurs }) => !isOurs)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const flags = options.map(({ name, hasValue }) => ` -${name}${hasValue === true ? " <arg>" : ""}`);
  const width = Math.max(...flags.map((flag) => flag.length)) + 3;
  return [line, ...options.map(({ description }, at) => flags[at]!.padEnd(width) + description), ""].join(
    "\n",
  );
}

/** Returns the text of `zkCli.sh --help`. */
export function helpText(): string {
  return `Usage: zkCli.sh [options] [command [args...]]

Without a command, the shell reads commands from the prompt or from standard input.

  -server HOST:PORT[,...][/chroot]   default localhost:2181
  -timeout MS                        session timeout, default 30000
  -r                                 allow connecting to a read-only server
  -waitforconnection                 wait for the connection first
  -client-configuration FILE         client properties (TLS and more)
  --json                             results and errors as JSON, one value per line

${usageLines().slice(1).join("\n")}

With -l, get, ls, stat, getAcl and getAllChildrenNumber are linearizable: they see every completed write.
`;
}
