import { shellWord } from "../../base/text.ts";
import type { FlagDefinition } from "./definition.ts";
import { nonEmpty, repeated } from "./values.ts";

/** The server of a command that names none. */
export const DEFAULT_SERVER = "localhost:2181";

/** The values of {@link SERVER_FLAGS} and {@link AUTH_FLAGS}. `connection.ts` adds the environment and the defaults. */
export interface ConnectionFlags {
  readonly server?: string | undefined;
  readonly tls?: boolean | undefined;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly clientConfiguration?: string | undefined;
  readonly auth?: readonly string[] | undefined;
  readonly authFile?: string | undefined;
}

/** The values of {@link SESSION_FLAGS}. */
export interface SessionFlags extends ConnectionFlags {
  readonly json?: boolean;
}

/** The values of {@link ADMIN_FLAGS}. */
export interface AdminFlags extends SessionFlags {
  readonly admin?: string | undefined;
}

/** Which server, and its TLS. */
export const SERVER_FLAGS: readonly FlagDefinition[] = [
  {
    syntax: "--server <servers>",
    description: `client addresses, such as zk1:2181,zk2:2181 (default: $MENAGERIE_SERVER or ${DEFAULT_SERVER})`,
    parse: nonEmpty,
  },
  { syntax: "--tls", description: "use TLS; implied by --ca and --cert (default: $MENAGERIE_TLS)" },
  pemFlag("--ca", "the certificates to trust (default: $MENAGERIE_CA, or the system's)"),
  pemFlag("--cert", "your certificate (default: $MENAGERIE_CERT)"),
  pemFlag("--key", "your key (default: $MENAGERIE_KEY, or the file of --cert)"),
  {
    syntax: "--client-configuration <file>",
    description: "client properties, for key stores and SASL (default: $MENAGERIE_CLIENT_CONFIGURATION)",
    complete: "file",
  },
];

function pemFlag(name: string, description: string): FlagDefinition {
  return { syntax: `${name} <file>`, description, complete: "file" };
}

/** Who the caller is. */
export const AUTH_FLAGS: readonly FlagDefinition[] = [
  {
    syntax: "--auth <user:password>",
    description: "digest credentials; may be repeated (default: $MENAGERIE_AUTH)",
    parse: repeated,
  },
  {
    syntax: "--auth-file <file>",
    description: "a file whose first line is user:password (default: $MENAGERIE_AUTH_FILE)",
    complete: "file",
    parse: nonEmpty,
  },
];

/** For a command that opens a session. */
export const CONNECTION_FLAGS: readonly FlagDefinition[] = [...SERVER_FLAGS, ...AUTH_FLAGS];

/** For a command that calls an AdminServer with credentials. */
export const ADMIN_FLAGS: readonly FlagDefinition[] = [
  ...CONNECTION_FLAGS,
  {
    syntax: "--admin <addresses>",
    description:
      "AdminServers, such as 8080, zk1:8080 or https://zk1:8443 (default: those that --server reports)",
  },
];

/** For a command that reads or writes a server's files. */
export const DATA_DIR_FLAG: FlagDefinition = {
  syntax: "--data-dir <directory>",
  description: "use this dataDir instead of a running server",
  complete: "directory",
};

export const DATA_LOG_DIR_FLAG: FlagDefinition = {
  syntax: "--data-log-dir <directory>",
  description: "the dataLogDir, if it differs from the data directory",
  complete: "directory",
};

export const JSON_FLAG: FlagDefinition = { syntax: "--json", description: "print JSON, one value per line" };

/** The flags of a command that opens a session and prints a result. */
export const SESSION_FLAGS: readonly FlagDefinition[] = [JSON_FLAG, ...CONNECTION_FLAGS];

export const YES_FLAG: FlagDefinition = { syntax: "-y, --yes", description: "do not ask for confirmation" };

export const DRY_RUN_FLAG: FlagDefinition = {
  syntax: "--dry-run",
  description: "show what would change, and change nothing",
};

/** How the flags that take a point in time describe it. */
export const POINT_IN_TIME = 'a zxid or a time, such as 0x1a, 04:00, 2030-01-31T04:00:00Z or "10m ago"';

/** The connection flags as text for a shell, one string for each. A password is replaced by a placeholder. */
export function repeatedFlags(flags: ConnectionFlags): string[] {
  return flagTexts({
    server: flags.server,
    tls: flags.tls,
    ca: flags.ca,
    cert: flags.cert,
    key: flags.key,
    "client-configuration": flags.clientConfiguration,
    auth: flags.auth?.map(() => "USER:PASSWORD"),
    "auth-file": flags.authFile,
  });
}

/** Writes the flags that have a value, as in `--name VALUE`. */
export function flagTexts(
  values: Readonly<Record<string, boolean | string | readonly string[] | undefined>>,
): string[] {
  return Object.entries(values).flatMap(([name, given]) =>
    [given || []].flat().map((value) => (value === true ? `--${name}` : `--${name} ${shellWord(value)}`)),
  );
}
