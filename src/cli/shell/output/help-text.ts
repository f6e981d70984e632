import { usageLines } from "./usage.ts";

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
