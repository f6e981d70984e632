import { takeLongOptions } from "./long-options.ts";

/** The parsed command line of `zkCli` (command-line 2.1). */
export interface ProgramArguments {
  /** Connect string as given. */
  readonly server: string;
  readonly timeoutText: string;
  readonly allowsReadOnly: boolean;
  readonly waitsForConnection: boolean;
  readonly clientConfiguration: string | undefined;
  readonly isJson: boolean;
  readonly isHelp: boolean;
  /** The single command to run. If it is empty, the shell starts a session. */
  readonly command: readonly string[];
  /** Names an unknown option, or one without its value. Without that option, a write could reach another server. */
  readonly problem: string | undefined;
}

const VALUED = {
  "-server": "server",
  "-timeout": "timeoutText",
  "-client-configuration": "clientConfiguration",
} as const;

const FLAGS: ReadonlySet<string> = new Set(["-r", "-waitforconnection", "--json", "-h", "-help", "--help"]);

/**
 * Parses the options before the command. `--json` is also recognised after the command, but not after `--`.
 */
export function readArguments(args: readonly string[]): ProgramArguments {
  const values = {
    server: "localhost:2181",
    timeoutText: "30000",
    clientConfiguration: undefined as string | undefined,
  };
  const flags = new Set<string>();
  let at = 0;
  for (; at < args.length && args[at]!.startsWith("-"); at++) {
    // Users know `--server HOST` and `--server=HOST` from our other commands.
    const [, arg = "", attached] = /^-?(-[^=]*)(?:=(.*))?$/s.exec(args[at]!)!;
    if (!Object.hasOwn(VALUED, arg)) {
      // The value may be a password, and the option's name is printed.
      flags.add(attached === undefined ? args[at]! : `${args[at]!.split("=")[0]}=...`);
      continue;
    }
    const value = attached ?? args[++at];
    if (value === undefined) return result(values, flags, [], `Error: no argument found for option ${arg}`);
    values[VALUED[arg as keyof typeof VALUED]] = value;
  }
  return result(values, flags, args.slice(at), undefined);
}

function result(
  values: Pick<ProgramArguments, "server" | "timeoutText" | "clientConfiguration">,
  flags: ReadonlySet<string>,
  command: readonly string[],
  problem: string | undefined,
): ProgramArguments {
  const { args, isJson } = takeJson(command);
  const unknown = [...flags].filter((flag) => !FLAGS.has(flag)).join(" ");
  return {
    ...values,
    allowsReadOnly: flags.has("-r"),
    waitsForConnection: flags.has("-waitforconnection"),
    isJson: isJson || flags.has("--json"),
    isHelp: flags.has("-h") || flags.has("-help") || flags.has("--help"),
    command: args,
    problem:
      problem ?? (unknown === "" ? undefined : `Error: unknown option ${unknown}. Remove it, or see --help`),
  };
}

/**
 * Removes `--json` from a command's arguments and returns whether it was there. After `--` it is an ordinary argument.
 */
export function takeJson(args: readonly string[]): {
  readonly args: readonly string[];
  readonly isJson: boolean;
} {
  const { rest, has } = takeLongOptions(args, { flags: ["json"] });
  return { args: rest, isJson: has("json") };
}
