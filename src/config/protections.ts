// Apache ignores a misspelt key and takes a malformed switch for `false`. If the setting asks for a protection, that
// leaves a server open, so we refuse to start. A slip in a setting that grants access, such as `skipACL`, opens nothing.
import type { Config } from "./config.ts";
import { withoutHidden } from "./config-error.ts";
import { nearestKey } from "./known-keys.ts";
import type { Option } from "./option.ts";
import { isEnsembleKey, type OptionReader } from "./option-reader.ts";
import { allOptions, schema } from "./schema.ts";
import type { FileSettings, Setting } from "./settings.ts";

const PROTECTIONS = [
  /^(ssl|secureClientPort|metricsProvider\.(ssl\.|httpsPort$)|client\.certReload$)/,
  /^(sessionRequireClientSASLAuth$|enforce\.auth\.|quorum\.auth\.|DigestAuthenticationProvider\.enabled$)/,
  /^(clientPortAddress|admin\.serverAddress|metricsProvider\.httpHost)$/,
  /^admin\.(forceHttps|needClientAuth|tlsStores|dashboard|httpApi|(snapshot|restore)\.enabled)$/,
  /^(audit\.enable|backup\.passwordFile)$/,
];

/** The protections that `false` turns on. It turns every other one off. */
const PROTECTS_IF_FALSE = /^(admin\.(dashboard|httpApi|(snapshot|restore)\.enabled)|DigestAuth.*)$/;

/** A subject as the server writes it, and so compares it: without a space after a comma, and with `#` escaped. */
const SUBJECT = /^(?!.*\s#)[\w.]+=(?:\\.|[^\\,])+(?:,[\w.]+=(?:\\.|[^\\,])+)*$/;

/** Such a class replaces the stores, and with them the decision who is trusted. */
const TLS_SUPPLIERS = ["ssl.context.supplier.class", "ssl.quorum.context.supplier.class"];

const IDLE_SCHEME_KEY = "requireClientAuthScheme";

/** Whether a server could be more open than intended if this option were lost. */
function isProtection({ key, effect }: Option<unknown>): boolean {
  return effect.kind === "now" && PROTECTIONS.some((pattern) => pattern.test(key));
}

/** Whether a server could be more open than intended without this value of a system property. */
export function asksForProtection(property: string, value: string): boolean {
  const option = allOptions().find(({ properties }) => properties.includes(property));
  if (option === undefined || !isProtection(option)) return false;
  return !/^false$/i.test(value) || PROTECTS_IF_FALSE.test(option.key);
}

/** Reports each protection that the settings ask for, and that would not apply. Call it after all options are read. */
export function rejectLostProtections(
  file: FileSettings,
  properties: ReadonlyMap<string, string>,
  reader: OptionReader,
): void {
  const options = allOptions();
  const protections = options.filter(isProtection);
  for (const option of protections) rejectMalformed(option, reader);
  const flags = [...properties]
    .filter(([name]) => !options.some((option) => option.properties.includes(name)))
    .map(([key, value]): Setting => ({ key, value, origin: { kind: "flag" } }));
  const unknown = [...file.values()].filter(({ key }) => !reader.usedKeys.has(key) && !isEnsembleKey(key));
  for (const setting of [...unknown, ...flags]) {
    const meant = nearestKey(withoutHidden(setting.key));
    if (meant === undefined || setting.value === "") continue;
    const option = protections.find(({ key, aliases }) => [key, ...aliases].includes(meant));
    if (TLS_SUPPLIERS.includes(meant))
      reader.reject(setting, "a Java class cannot run here", {
        advice: "Use a key store and a trust store instead",
      });
    // A stray line beside the right one loses nothing.
    else if (option !== undefined && reader.find(option) === undefined)
      reader.reject(setting, "this security setting would have no effect", {
        isSecret: true,
        advice: `Write ${spellingOf(option, setting)}, or remove it`,
      });
  }
}

/** Reports each setting that demands a certificate or a login on a port that would admit everybody without one. */
export function rejectIdleDemands(config: Config, reader: OptionReader): void {
  // An invalid line has been replaced by its default, which may be all that is wrong here.
  if (reader.problems.length > 0) return;
  const { admin, auth, clients, ensemble, metrics, tls } = config;
  const reject = (option: Option<unknown>, needed: string, alternative = "remove this setting"): void => {
    const setting = reader.find(option);
    if (setting === undefined || setting.value === "") return;
    reader.reject(setting, `this security setting leaves the port open without ${needed}`, {
      advice: `Add that line, or ${alternative}`,
    });
  };
  // An operator who has written a switch as `false` has prepared the protection, and left it off on purpose.
  const isUnset = (toggle: Option<unknown>): boolean => reader.find(toggle) === undefined;
  const isOff = (toggle: Option<unknown>): boolean => /^false$/i.test(reader.find(toggle)?.value ?? "");
  // With `admin.portUnification`, the operator has asked for plain HTTP beside the certificate logins.
  const asksForHttps = admin.forcesHttps || admin.isPortUnified;
  if (admin.isEnabled && admin.needsClientAuth && !asksForHttps && !isOff(schema.admin.forcesHttps))
    reject(schema.admin.needsClientAuth, "admin.forceHttps=true");
  if (metrics.provider === "prometheus" && metrics.needsClientAuth && metrics.httpsPort === null)
    reject(schema.metrics.needsClientAuth, "metricsProvider.httpsPort");
  const hasClientTls = clients.securePort !== null || clients.isPortUnified;
  if (tls.client.clientAuth === "need" && !hasClientTls && !isOff(schema.clients.isPortUnified))
    reject(schema.clientTls.clientAuth, "secureClientPort");
  if (auth.requiredSchemes.length === 0 && isUnset(schema.authSwitches.enforced))
    reject(
      schema.authSwitches.enforcedSchemes,
      "enforce.auth.enabled=true",
      "write enforce.auth.enabled=false",
    );
  // Apache's AdminServer is on by default, so a file can have this store for it without `admin.enableServer`.
  const hasOtherUse = ensemble.isPortUnified || (asksForHttps && admin.tlsStores !== "client");
  if (ensemble.isDistributed && isUnset(schema.ensemble.hasTls) && !hasOtherUse)
    reject(schema.quorumTls.trustStoreLocation, "sslQuorum=true", "write sslQuorum=false");
}

/**
 * Many guides and installers for Kafka write `requireClientAuthScheme=sasl`, which no release of Apache reads. Their
 * clients may never have logged in, so neither a refusal nor obeying the key would keep them working.
 */
export function warnOfIdleScheme(
  { auth }: Config,
  file: FileSettings,
  properties: ReadonlyMap<string, string>,
  reader: OptionReader,
): void {
  const isAsked = [IDLE_SCHEME_KEY, `zookeeper.${IDLE_SCHEME_KEY}`].some(
    (key) => file.get(key)?.value || properties.get(key),
  );
  if (!isAsked || auth.requiredSchemes.length > 0) return;
  reader.usedKeys.add(IDLE_SCHEME_KEY);
  reader.warn(
    IDLE_SCHEME_KEY,
    `${IDLE_SCHEME_KEY} has no effect, as in Apache, so the client port is open to clients without a SASL login. To require one, write sessionRequireClientSASLAuth=true`,
    "login-not-required",
  );
}

function rejectMalformed(option: Option<unknown>, reader: OptionReader): void {
  const setting = reader.find(option);
  if (setting === undefined || reader.hasRejected(setting.key)) return;
  if (option.key === "ssl.metricsOnlySubject" && setting.value !== "" && !SUBJECT.test(setting.value))
    reader.reject(setting, "no certificate can have this subject", {
      advice: "Write it like CN=prometheus,O=Acme, without spaces after the commas",
    });
  if (option.type.name !== "bool") return;
  // Templates write `key=` for an unset variable, which means false.
  if (/^(true|false)$/i.test(setting.value) || (setting.value === "" && option.default === false)) return;
  reader.reject(setting, "a security setting must be true or false");
}

function spellingOf({ key, properties: [property] }: Option<unknown>, { origin }: Setting): string {
  if (origin.kind !== "flag") return key;
  return property === undefined ? `${key} in zoo.cfg` : `-D${property}`;
}
