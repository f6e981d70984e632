import { decodeText } from "../../base/decode-text.ts";
import { shownPath } from "../../base/shown-path.ts";
import { KERBEROS, type KerberosOptions } from "../../client/kerberos-options.ts";
import type { SaslOptions } from "../../client/options.ts";
import { FileSyntaxError } from "../../config/config-error.ts";
import { digestMd5Problem } from "../../config/fips-limits.ts";
import { type JaasModule, parseJaas } from "../../config/jaas.ts";
import { jaasFilePath, type Properties } from "../../config/java-properties.ts";
import { type KerberosLoginOptions, readLoginSection, userIdentityOf } from "../../config/login-section.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import { readCredentialFile } from "./credential-file.ts";

/** The JAAS file, or the section that the operator has named, is not there. */
export class MissingLoginError extends CliError {
  readonly reason: string;

  constructor(reason: string) {
    super(`${reason}. ${WITHOUT_SASL}`, CliExit.badConfiguration);
    this.reason = reason;
  }
}

const WITHOUT_SASL = "To go on without SASL: CLIENT_JVMFLAGS=-Dzookeeper.sasl.client=false";

/**
 * Reads the shell's SASL login from a JAAS file. Returns undefined if the file has no section for clients. Apache's
 * shell then continues without SASL too, since the file may be a server's.
 *
 * @param section the section that the operator has named; undefined for `Client`
 * @throws {@link CliError} that says what is wrong with the file
 */
export function saslFromJaas(
  location: string,
  section: string | undefined,
  provided: Properties,
): SaslOptions | KerberosOptions | undefined {
  const file = jaasFilePath(location, provided);
  const name = section ?? "Client";
  const modules = read(file, provided).get(name);
  if (modules === undefined) {
    if (section === undefined) return undefined;
    throw new MissingLoginError(`${file} has no section ${name}, which zookeeper.sasl.clientconfig names`);
  }
  const { own, kerberos, foreignModules } = readLoginSection(modules);
  if (own !== undefined) {
    const unavailable = digestMd5Problem();
    if (unavailable !== undefined) throw rejected(`section ${name} of ${file}: ${unavailable.reason}`);
    return { mechanism: "DIGEST-MD5", username: own.username, password: own.password.reveal() };
  }
  if (kerberos !== undefined) return kerberosOptions(kerberos, provided);
  const place = `section ${name} of ${file}`;
  if (foreignModules.length < modules.length) throw rejected(`${place}: ${name} needs username and password`);
  const found = foreignModules[0] ?? "an empty section";
  throw rejected(`${place}: the shell cannot log in with ${found}. Use DigestLoginModule or Krb5LoginModule`);
}

function kerberosOptions(login: KerberosLoginOptions, provided: Properties): KerberosOptions {
  const service = provided.get("zookeeper.sasl.client.username") ?? "zookeeper";
  const isCanonical = provided.get("zookeeper.sasl.client.canonicalize.hostname")?.toLowerCase() !== "false";
  const options: KerberosOptions = {
    mechanism: "GSSAPI",
    ...userIdentityOf(login),
    serverPrincipal: provided.get("zookeeper.server.principal") ?? `${service}/_HOST`,
    hostName: isCanonical ? "canonical" : "asListed",
    configFile: provided.get("java.security.krb5.conf"),
  };
  const fault = KERBEROS.issueOf(options);
  if (fault === undefined) return options;
  const what =
    fault.at === ".serverPrincipal" ? "zookeeper.server.principal" : `the JAAS option ${fault.at.slice(1)}`;
  throw rejected(`${what} ${fault.problem}`);
}

function read(file: string, provided: Properties): ReadonlyMap<string, readonly JaasModule[]> {
  try {
    return parseJaas(decodeText(readCredentialFile(file)), provided);
  } catch (error) {
    if (error instanceof FileSyntaxError) throw rejected(`${file} line ${error.line}: ${error.message}`);
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    throw new MissingLoginError(
      `the file of java.security.auth.login.config, ${shownPath(file)}, cannot be read (${code})`,
    );
  }
}

function rejected(reason: string): CliError {
  return new CliError(`${reason}. ${WITHOUT_SASL}`, CliExit.badConfiguration);
}
