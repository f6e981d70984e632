import type { Config, QuorumSaslConfig, QuorumSaslLogins } from "../config.ts";
import { ConfigError } from "../config-error.ts";
import type { LoginSection } from "../login-section.ts";
import type { OptionReader } from "../option-reader.ts";
import type { ConfigSources } from "../settings.ts";
import { readJaasSection } from "./resolve-login.ts";

/** A JAAS file may refer to the system properties in `flags`. */
type JaasSources = Pick<ConfigSources, "readFile" | "flags">;

/** The logins of a server that does not use SASL with other servers. */
export const NO_QUORUM_LOGINS: QuorumSaslLogins = { server: null, learner: null };

/** Checks the keys for TLS and SASL between servers, and reads their JAAS sections. Errors are reported to `reader`. */
export function resolveQuorumSecurity(
  config: Config,
  sources: JaasSources,
  reader: OptionReader,
): QuorumSaslLogins {
  const { isDistributed, sasl } = config.ensemble;
  checkSaslOrder(sasl, reader);
  if (!isDistributed) return NO_QUORUM_LOGINS;
  checkTlsStores(config, reader);
  if (!sasl.isEnabled) return NO_QUORUM_LOGINS;
  try {
    const read = (name: string) => requireSection(config.auth.jaasFile, name, sources);
    const server = read(sasl.serverSection);
    const learner = sasl.learnerRequires ? read(sasl.learnerSection) : null;
    // A ticket cache can hold any principal, and can change after the start, so this is not an error.
    if (sasl.serverRequires && learner?.kerberos !== undefined && learner.kerberos.principal === undefined)
      reader.warn(
        "quorum.auth.serverRequireSasl",
        `the JAAS section ${sasl.learnerSection} names no principal, so this server admits only peers that log in with the service name of ${sasl.kerberosServicePrincipal}. Add the option principal to that section`,
      );
    return { server, learner };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    if (!sasl.learnerRequires) {
      // No login is required yet, so the server can do its work without the section.
      for (const { reason } of error.problems)
        reader.warn("quorum.auth.enableSasl", `no server can log in here: ${reason}`, "sasl-without-users");
      return NO_QUORUM_LOGINS;
    }
    // The logins of clients come from the same file, so a mistake in it may have been reported already.
    const known = new Set(reader.problems.map(({ reason }) => reason));
    reader.problems.push(...error.problems.filter(({ reason }) => !known.has(reason)));
    return NO_QUORUM_LOGINS;
  }
}

/** Each of the three switches needs the one before it. */
function checkSaslOrder(sasl: QuorumSaslConfig, reader: OptionReader): void {
  const keys = ["enableSasl", "serverRequireSasl", "learnerRequireSasl"].map((key) => `quorum.auth.${key}`);
  if (reader.hasRejected(...keys)) return;
  const reject = (needed: string, wanted: string) =>
    reader.problems.push({
      reason: `quorum.auth.${needed} is disabled, so cannot enable quorum.auth.${wanted}`,
      advice: `Add the line quorum.auth.${needed}=true, or remove quorum.auth.${wanted}`,
    });
  if (!sasl.isEnabled && sasl.serverRequires) reject("enableSasl", "serverRequireSasl");
  else if (!sasl.isEnabled && sasl.learnerRequires) reject("enableSasl", "learnerRequireSasl");
  else if (!sasl.learnerRequires && sasl.serverRequires) reject("learnerRequireSasl", "serverRequireSasl");
}

function checkTlsStores({ ensemble, tls }: Config, reader: OptionReader): void {
  if (tls.quorum.keyStoreLocation !== null) return;
  const advice = "Add a line ssl.quorum.keyStore.location with a PEM, PKCS#12 or JKS file";
  if (ensemble.hasTls) {
    reader.problems.push({
      key: "sslQuorum",
      value: "true",
      reason: "TLS between servers needs a key",
      code: "quorum-key-missing",
      advice,
    });
  } else if (ensemble.isPortUnified) {
    reader.warn(
      "portUnification",
      `portUnification has no effect: without a key, TLS cannot be accepted. ${advice}`,
    );
  }
}

function requireSection(
  jaasFile: string | null,
  name: string,
  { readFile, flags }: JaasSources,
): LoginSection {
  const section = jaasFile === null ? undefined : readJaasSection(jaasFile, name, readFile, flags.properties);
  if (section !== undefined) return section;
  const reason = `SASL between servers needs the section ${name} of a JAAS file`;
  const advice =
    jaasFile === null
      ? "Name the file in SERVER_JVMFLAGS with -Djava.security.auth.login.config=FILE"
      : `Add that section to ${jaasFile}`;
  throw new ConfigError([{ key: "quorum.auth.enableSasl", value: "true", reason, advice }]);
}
