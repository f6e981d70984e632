import { readFileSync } from "node:fs";
import { parseWholeUnits } from "../../../base/duration.ts";
import { shownPath } from "../../../base/shown-path.ts";
import { parseConnectTarget } from "../../../client/connect-string.ts";
import type { ConnectOptions, TlsOptions } from "../../../client/options.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import type { Variables } from "../../installation/script-environment.ts";
import type { ProgramArguments } from "../parsing/program-arguments.ts";

/**
 * Builds the shell's connection options from its arguments, its environment and any client properties.
 * @param onMissingLogin if given, a missing JAAS file or ticket is reported to it, and the options have no SASL
 */
export async function clientSettings(
  args: ProgramArguments,
  variables: Variables,
  ignored?: (key: string) => void,
  onMissingLogin?: (reason: string) => void,
): Promise<{ readonly options: ConnectOptions; readonly timeoutMs: number }> {
  const timeoutMs = readTimeout(args.timeoutText);
  const options: ConnectOptions = {
    sessionTimeoutMs: timeoutMs,
    readOnly: args.allowsReadOnly ? "allowed" : "refused",
    afterExpiry: "end",
    // The client retries quickly because a person is waiting at the prompt.
    backoff: { initialMs: 50, maxMs: 2000 },
  };
  const flags = [variables.CLIENT_JVMFLAGS, variables.JVMFLAGS].filter((text) => text?.includes("-D"));
  if (args.clientConfiguration === undefined && flags.length === 0) return { options, timeoutMs };
  const { clientProperties } = await import("../../session/client-properties.ts");
  const file =
    args.clientConfiguration === undefined
      ? undefined
      : { name: args.clientConfiguration, bytes: readConfiguration(args.clientConfiguration) };
  const provided = clientProperties(file, flags.join(" "), ignored, onMissingLogin);
  const load = (): TlsOptions => clientProperties(file, flags.join(" "), undefined, () => {}).tls!;
  const all = { ...options, ...provided, ...(provided.tls && { tls: { ...provided.tls, load } }) };
  const { sasl, ...withoutSasl } = all;
  if (sasl?.mechanism !== "GSSAPI" || onMissingLogin === undefined) return { options: all, timeoutMs };
  const { missingForKerberos } = await import("./kerberos-check.ts");
  const { servers, srvName } = parseConnectTarget(args.server);
  const missing = await missingForKerberos(sasl, srvName ?? servers[0]!.host);
  if (missing !== undefined) onMissingLogin(missing);
  return { options: missing === undefined ? all : withoutSasl, timeoutMs };
}

function readTimeout(text: string): number {
  const timeoutMs = parseWholeUnits(text, 1) ?? 0;
  if (timeoutMs < 1 || timeoutMs > 0x7fff_ffff)
    throw new CliError(`-timeout must be a number of milliseconds, 1 ... 2147483647, not "${text}"`);
  return timeoutMs;
}

function readConfiguration(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const reason = code === "ENOENT" ? "there is no such file" : `it cannot be read (${code})`;
    throw new CliError(`Error while processing ${shownPath(file)}: ${reason}`, CliExit.badConfiguration);
  }
}
