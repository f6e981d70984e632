import type { AuthConfig, AuthSchemeName, SaslLoginConfig } from "../config.ts";
import { ConfigError } from "../config-error.ts";
import { jaasFilePath } from "../java-properties.ts";
import type { ValuesOf } from "../option.ts";
import type { OptionReader } from "../option-reader.ts";
import { AUTH_PROVIDER_PREFIX } from "../schema/auth-options.ts";
import { schema } from "../schema.ts";
import type { FileSettings, ReadFile } from "../settings.ts";
import { type LoginOptions, resolveLogin } from "./resolve-login.ts";

const APACHE_PROVIDERS: Readonly<Record<string, AuthSchemeName>> = {
  IPAuthenticationProvider: "ip",
  DigestAuthenticationProvider: "digest",
  X509AuthenticationProvider: "x509",
  SASLAuthenticationProvider: "sasl",
  EnsembleAuthenticationProvider: "ensemble",
  KeyAuthenticationProvider: "key",
};

const APACHE_PACKAGE = "org.apache.zookeeper.server.auth.";

/** Resolves the authentication settings, including the available and the required schemes. */
export function resolveAuth(
  settings: FileSettings,
  properties: ReadonlyMap<string, string>,
  hasSecurePort: boolean,
  readFile: ReadFile,
  reader: OptionReader,
): AuthConfig {
  const switches = reader.section(schema.authSwitches);
  const schemes = new Set<AuthSchemeName>(["world", "ip"]);
  if (switches.digestEnabled) schemes.add("digest");
  for (const [key, provider] of family(AUTH_PROVIDER_PREFIX, settings, properties, reader)) {
    const scheme = schemeOf(provider);
    if (scheme === undefined) {
      reader.warn(
        key,
        `${key}=${provider}: there is no such provider here, the scheme is not available`,
        "auth-provider-unknown",
      );
      continue;
    }
    schemes.add(scheme);
  }
  if (hasSecurePort) schemes.add("x509");
  const saslSuperUsers = [...family("superUser.", settings, properties, reader).values()];
  if (switches.superUser !== null) saslSuperUsers.unshift(switches.superUser);
  const provided = reader.section(schema.auth);
  const options = { ...provided, jaasFile: provided.jaasFile && jaasFilePath(provided.jaasFile, properties) };
  return {
    ...options,
    saslLogin: loginOf(options, schemes, properties, readFile, reader),
    schemes: [...schemes],
    saslSuperUsers,
    requiredSchemes: requiredSchemes(switches, schemes, reader),
  };
}

function loginOf(
  options: LoginOptions,
  schemes: ReadonlySet<AuthSchemeName>,
  properties: ReadonlyMap<string, string>,
  readFile: ReadFile,
  reader: OptionReader,
): SaslLoginConfig | null {
  let login: SaslLoginConfig | null = null;
  try {
    const warn = reader.warn.bind(reader);
    login = resolveLogin(options, readFile, warn, properties);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    reader.problems.push(...error.problems);
    return null;
  }
  if (login === null && schemes.has("sasl")) {
    const { jaasFile, saslServerSection } = options;
    const why =
      jaasFile === null ? "there is no JAAS file" : `${jaasFile} has no section ${saslServerSection}`;
    reader.warn(
      "authProvider",
      `no user can log in by SASL: ${why}, and sasl.passwordFile is not set`,
      "sasl-without-users",
    );
  }
  return login;
}

function schemeOf(provider: string): AuthSchemeName | undefined {
  const name = provider.startsWith(APACHE_PACKAGE) ? provider.slice(APACHE_PACKAGE.length) : provider;
  return Object.hasOwn(APACHE_PROVIDERS, name) ? APACHE_PROVIDERS[name] : undefined;
}

function requiredSchemes(
  switches: ValuesOf<typeof schema.authSwitches>,
  available: ReadonlySet<string>,
  reader: OptionReader,
): string[] {
  const required = switches.requiresSasl ? ["sasl"] : switches.enforced ? [...switches.enforcedSchemes] : [];
  if (switches.enforced && !switches.requiresSasl && required.length === 0) {
    reader.problems.push({
      key: "enforce.auth.enabled",
      reason: "zookeeper.enforce.auth.enabled is true zookeeper.enforce.auth.schemes must be  configured.",
      advice: "Add a line like enforce.auth.schemes=sasl",
    });
  }
  for (const scheme of required) {
    if (available.has(scheme) && scheme !== "world") continue;
    reader.problems.push({
      reason: `Authentication scheme ${scheme} is not available.`,
      allowed: [...available].join(", "),
      ...(switches.requiresSasl && {
        advice: `Add the line authProvider.sasl=${APACHE_PACKAGE}SASLAuthenticationProvider`,
      }),
    });
  }
  return required;
}

/** Collects all settings whose key starts with `prefix`. The file overrides the system properties. */
function family(
  prefix: string,
  settings: FileSettings,
  properties: ReadonlyMap<string, string>,
  reader: OptionReader,
): Map<string, string> {
  const found = new Map<string, string>();
  for (const [name, value] of properties) {
    if (name.startsWith(`zookeeper.${prefix}`)) found.set(name.slice("zookeeper.".length), value);
  }
  for (const { key, value } of settings.values()) {
    if (!key.startsWith(prefix)) continue;
    reader.usedKeys.add(key);
    found.set(key, value);
  }
  return found;
}
