import type { ConnectOptions } from "../../client/options.ts";
import { MissingLoginError, saslFromJaas } from "./client-sasl.ts";
import { tlsOptions } from "./client-tls.ts";
import { type PropertiesFile, ProvidedProperties } from "./provided-properties.ts";

/**
 * Translates Apache's client properties into our client's options (configuration 8). The file takes precedence over
 * system properties. An invalid value, a misspelt name or an unusable store is rejected, because a connection that was
 * meant to be encrypted must never fall back to plaintext.
 *
 * @param ignored called for each property that has no effect here
 * @param onMissingLogin called if the JAAS file or its section is missing. Without this callback that is an error.
 * @throws {@link CliError} that names the property and where it was set
 */
export function clientProperties(
  file: PropertiesFile | undefined,
  flags: string,
  ignored: (what: string) => void = () => undefined,
  onMissingLogin?: (reason: string) => void,
): ConnectOptions {
  const provided = new ProvidedProperties(flags, file);
  provided.check(ignored);
  const requestTimeoutMs = Number(provided.get("zookeeper.request.timeout") ?? 0);
  const bufferBytes = Number(provided.get("jute.maxbuffer") ?? 0);
  return {
    ...(requestTimeoutMs === 0 ? {} : { requestDeadlineMs: requestTimeoutMs }),
    ...(bufferBytes === 0
      ? {}
      : { requestBytesMax: bufferBytes, replyBytesMax: Math.max(bufferBytes, 1 << 24) }),
    ...saslOptions(provided, onMissingLogin),
    ...(provided.is("zookeeper.client.secure", true) ? { tls: tlsOptions(provided, ignored) } : {}),
  };
}

function saslOptions(
  provided: ProvidedProperties,
  onMissingLogin: ((reason: string) => void) | undefined,
): Pick<ConnectOptions, "sasl"> {
  const file = provided.get("java.security.auth.login.config");
  if (file === undefined || provided.is("zookeeper.sasl.client", false)) return {};
  try {
    const sasl = saslFromJaas(file, provided.get("zookeeper.sasl.clientconfig"), provided);
    return sasl === undefined ? {} : { sasl };
  } catch (error) {
    if (!(error instanceof MissingLoginError) || onMissingLogin === undefined) throw error;
    onMissingLogin(error.reason);
    return {};
  }
}
