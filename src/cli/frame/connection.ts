import { decodeText } from "../../base/decode-text.ts";
import type { ConnectOptions, TlsOptions } from "../../client/options.ts";
import type { Variables } from "../installation/script-environment.ts";
import { clientProperties } from "../session/client-properties.ts";
import { readCredentialFile } from "../session/credential-file.ts";
import { CliError, CliExit } from "./cli-error.ts";
import { type ConnectionFlags, DEFAULT_SERVER } from "./flags.ts";

/** The connect string of a command: from its flag, else from the environment, else the default. */
export function serverOf({ server }: ConnectionFlags, variables: Variables): string {
  return server ?? (variables.MENAGERIE_SERVER || DEFAULT_SERVER);
}

/** The client options for TLS, SASL and credentials. @throws CliError */
export function connectOptionsOf(flags: ConnectionFlags, variables: Variables): ConnectOptions {
  const auth = credentialsOf(flags, variables).map((each) => ({ scheme: "digest", auth: each }));
  return { ...transportOptionsOf(flags, variables), auth };
}

/** The client options without digest credentials. Each connection reads the TLS files again. @throws CliError */
export function transportOptionsOf(flags: ConnectionFlags, variables: Variables): ConnectOptions {
  const options = readTransportOptions(flags, variables);
  const load = (): TlsOptions => readTransportOptions(flags, variables).tls!;
  return options.tls === undefined ? options : { ...options, tls: { ...options.tls, load } };
}

function readTransportOptions(flags: ConnectionFlags, variables: Variables): ConnectOptions {
  const name = flags.clientConfiguration ?? (variables.MENAGERIE_CLIENT_CONFIGURATION || undefined);
  const file = name === undefined ? undefined : { name, bytes: readFile(name, "--client-configuration") };
  const pem = pemOf(flags, variables);
  const options = clientProperties(file, `${variables.CLIENT_JVMFLAGS ?? ""} ${variables.JVMFLAGS ?? ""}`);
  return pem === undefined ? options : { ...options, tls: { ...options.tls, ...pem } };
}

/** The contents of the TLS flags' files, or undefined if none of those flags asks for TLS. @throws CliError */
export function pemOf(
  flags: ConnectionFlags,
  variables: Variables,
): (TlsOptions & { ca?: string; cert?: string; key?: string }) | undefined {
  const ca = flags.ca ?? (variables.MENAGERIE_CA || undefined);
  const cert = flags.cert ?? (variables.MENAGERIE_CERT || undefined);
  const key = flags.key ?? (variables.MENAGERIE_KEY || cert);
  if (key && !cert) throw new CliError("--key needs --cert");
  if (!ca && !cert && !flags.tls && !isTlsOn(variables.MENAGERIE_TLS)) return undefined;
  const text = (name: string, flag: string) => decodeText(readFile(name, flag));
  const trusted = ca ? { ca: text(ca, "--ca") } : {};
  if (!cert) return trusted;
  const own = { cert: text(cert, "--cert"), key: text(key || cert, "--key") };
  // The client would take this for a failed connection, and keep trying.
  if (!own.key.includes("PRIVATE KEY"))
    throw new CliError(
      `${key || cert} has no PEM private key: name one with --key`,
      CliExit.badConfiguration,
    );
  return { ...trusted, ...own };
}

/** A misspelt value is an error, because it must not turn encryption off. */
function isTlsOn(text = ""): boolean {
  if (/^(true|1)$/i.test(text)) return true;
  if (/^(false|0|)$/i.test(text)) return false;
  throw new CliError(`MENAGERIE_TLS must be true or false, not "${text}"`, CliExit.badConfiguration);
}

/** The digest credentials, as `user:password`. Flags replace the environment's. @throws CliError */
export function credentialsOf({ auth = [], authFile }: ConnectionFlags, variables: Variables): string[] {
  const hasFlag = auth.length > 0 || authFile !== undefined;
  const direct = hasFlag ? auth : variables.MENAGERIE_AUTH ? [variables.MENAGERIE_AUTH] : [];
  if (direct.some((each) => !each.includes(":")))
    throw new CliError("Write --auth and MENAGERIE_AUTH like USER:PASSWORD");
  const file = hasFlag ? authFile : variables.MENAGERIE_AUTH_FILE;
  if (!file) return [...direct];
  const [line = ""] = decodeText(readFile(file, "--auth-file")).split(/\r\n|\r|\n/, 1);
  if (!line.includes(":"))
    throw new CliError(`The first line of ${file} must be USER:PASSWORD`, CliExit.badConfiguration);
  return [...direct, line];
}

function readFile(name: string, flag: string): Buffer {
  try {
    return readCredentialFile(name);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const reason = code === "ENOENT" ? "there is no such file" : code;
    throw new CliError(`${name} (${flag}) cannot be read: ${reason}`, CliExit.badConfiguration);
  }
}
