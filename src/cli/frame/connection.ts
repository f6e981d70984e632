import { decodeText, isMisread, SAVE_AS_UTF8 } from "../../base/decode-text.ts";
import { shownValueOf } from "../../base/shown-path.ts";
import { dialOptions } from "../../client/connect.ts";
import type { ConnectOptions, TlsOptions } from "../../client/options.ts";
import { NAMED_CONTENTS } from "../../transport/dialling/dial-options.ts";
import type { Variables } from "../installation/script-environment.ts";
import { clientProperties } from "../session/client-properties.ts";
import { revocationOptions } from "../session/client-tls.ts";
import { readCredentialFile } from "../session/credential-file.ts";
import { ProvidedProperties } from "../session/provided-properties.ts";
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
  const files = tlsFilesOf(flags, variables);
  const jvmFlags = `${variables.CLIENT_JVMFLAGS ?? ""} ${variables.JVMFLAGS ?? ""}`;
  const options = clientProperties(file, jvmFlags);
  if (files === undefined) return options;
  // A revocation list also applies if only the flags turn TLS on.
  const ofProperties = options.tls ?? revocationOptions(new ProvidedProperties(jvmFlags, file));
  return { ...options, tls: { ...ofProperties, ...files } };
}

/** The TLS flags' files with their names, or undefined if none of those flags asks for TLS. @throws CliError */
export function tlsFilesOf(flags: ConnectionFlags, variables: Variables): TlsOptions | undefined {
  const ca = flags.ca ?? (variables.MENAGERIE_CA || undefined);
  const cert = flags.cert ?? (variables.MENAGERIE_CERT || undefined);
  const key = flags.key ?? (variables.MENAGERIE_KEY || cert);
  if (key && !cert) throw new CliError("--key needs --cert");
  if (!ca && !cert && !flags.tls && !isTlsOn(variables.MENAGERIE_TLS)) return undefined;
  const trusted = ca ? { ...NAMED_CONTENTS, caFile: ca, ca: readFile(ca, "--ca") } : {};
  if (!cert) return trusted;
  const keyFile = key || cert;
  const own = { certFile: cert, cert: readFile(cert, "--cert"), keyFile, key: readFile(keyFile, "--key") };
  if (own.key.length === 0)
    throw new CliError(`${keyFile} has no PEM private key: it is empty`, CliExit.badConfiguration);
  return { ...NAMED_CONTENTS, ...trusted, ...own };
}

/**
 * Checks the files of the TLS flags before the first connection. The client would take an unusable file for a failed
 * connection, and keep trying.
 * @throws CliError with the name of the file and the cause
 */
export async function requireUsableTls({ tls }: ConnectOptions): Promise<void> {
  if (tls?.caFile === undefined && tls?.certFile === undefined) return;
  const { withNamedFiles } = await import("../../transport/dialling/named-files.ts");
  await withNamedFiles(dialOptions(tls)).catch(({ message }: Error) => {
    throw new CliError(message + adviceFor(message), CliExit.badConfiguration);
  });
}

function adviceFor(problem: string): string {
  if (problem.endsWith("no private key in it")) return ". Name the key with --key";
  return /: [^/]*password[^/]*$/.test(problem)
    ? ". The flag takes no password: decrypt the file, or name it as a store in --client-configuration"
    : "";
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
  if (direct.some((each) => isMisread(each))) throw new CliError("MENAGERIE_AUTH is not UTF-8");
  const file = hasFlag ? authFile : variables.MENAGERIE_AUTH_FILE;
  if (!file) return [...direct];
  const bytes = readFile(file, "--auth-file");
  const [line = ""] = decodeText(bytes).split(/\r\n|\r|\n/, 1);
  if (isMisread(line, bytes))
    throw new CliError(`${file} is not UTF-8. ${SAVE_AS_UTF8}`, CliExit.badConfiguration);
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
    throw new CliError(
      `${shownValueOf(flag, name)} (${flag}) cannot be read: ${reason}`,
      CliExit.badConfiguration,
    );
  }
}
