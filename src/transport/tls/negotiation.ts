import type { TlsSettings } from "./tls-settings.ts";

const VERSIONS = ["TLSv1.2", "TLSv1.3"] as const;
type Version = (typeof VERSIONS)[number];

/** Java knows these names and has disabled them too, so old configurations still list them. */
const RETIRED_VERSIONS = ["SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1"];

const TLS13_SUITE =
  /^TLS_(AES_128_GCM_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305_SHA256|AES_128_CCM_SHA256)$/;

/** OpenSSL's name for each TLS 1.2 suite, by Java's name. */
const TLS12_SUITES: ReadonlyMap<string, string> = new Map(
  ["ECDHE_ECDSA", "ECDHE_RSA", "DHE_RSA", "RSA"].flatMap((exchange) => {
    const start = exchange === "RSA" ? "" : `${exchange.replace("_", "-")}-`;
    const hash = exchange.startsWith("EC") ? "SHA384" : "SHA256";
    return Object.entries({
      AES_128_GCM_SHA256: "AES128-GCM-SHA256",
      AES_256_GCM_SHA384: "AES256-GCM-SHA384",
      AES_128_CBC_SHA256: "AES128-SHA256",
      [`AES_256_CBC_${hash}`]: `AES256-${hash}`,
      AES_128_CBC_SHA: "AES128-SHA",
      AES_256_CBC_SHA: "AES256-SHA",
      ...(exchange === "RSA" ? {} : { CHACHA20_POLY1305_SHA256: "CHACHA20-POLY1305" }),
    }).map(([java, openSsl]) => [`TLS_${exchange}_WITH_${java}`, start + openSsl] as const);
  }),
);

/** The options of node:tls that limit what a handshake may agree on. */
export interface Negotiation {
  readonly minVersion: Version;
  readonly maxVersion: Version;
  readonly ciphers?: string;
}

type TlsPreferences = Pick<TlsSettings, "protocol" | "enabledProtocols" | "cipherSuites">;
type Warn = (warning: string) => void;

/**
 * Translates Java's names of protocols and cipher suites into options of node:tls.
 *
 * @param prefix the start of the keys in messages, such as `ssl.quorum.`
 * @param warn called for each name that is left out
 * @throws Error that names the key, when nothing is left to agree on
 */
export function negotiationOf(preferences: TlsPreferences, prefix: string, warn: Warn): Negotiation {
  const versions = versionsOf(preferences, prefix, warn);
  if (preferences.cipherSuites.length === 0)
    return { minVersion: versions[0]!, maxVersion: versions.at(-1)! };
  const suites = preferences.cipherSuites.flatMap((name) => {
    const suite = openSslName(name);
    if (suite === undefined && name !== "TLS_EMPTY_RENEGOTIATION_INFO_SCSV")
      warn(`${prefix}ciphersuites: ${name} is unknown or no longer safe, and is left out`);
    return suite ?? [];
  });
  // Java disables a protocol for which no suite is listed. OpenSSL would use its default suites instead.
  const usable = versions.filter((version) =>
    suites.some((suite) => TLS13_SUITE.test(suite) === (version === "TLSv1.3")),
  );
  if (usable.length === 0) {
    throw new Error(
      `${prefix}ciphersuites=${preferences.cipherSuites} has no usable suite for ${versions.join(" or ")}: ` +
        "add TLS_AES_128_GCM_SHA256 (TLSv1.3) or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 (TLSv1.2), or remove the key",
    );
  }
  return { minVersion: usable[0]!, maxVersion: usable.at(-1)!, ciphers: suites.join(":") };
}

/** OpenSSL's name for a suite that is known and safe. */
export function openSslName(name: string): string | undefined {
  if (TLS13_SUITE.test(name) || [...TLS12_SUITES.values()].includes(name)) return name;
  // IBM's Java writes SSL_ where the standard has TLS_.
  return TLS12_SUITES.get(name.replace(/^SSL_/, "TLS_"));
}

function versionsOf(
  { protocol, enabledProtocols }: TlsPreferences,
  prefix: string,
  warn: Warn,
): readonly Version[] {
  if (enabledProtocols.length === 0) {
    if (protocol === null || /^(TLS|SSL|Default|TLSv1\.3)$/i.test(protocol)) return VERSIONS;
    if (/^TLSv1\.2$/i.test(protocol)) return ["TLSv1.2"];
    throw new Error(`${prefix}protocol=${protocol} is not supported: use TLSv1.2 or TLSv1.3`);
  }
  const versions = VERSIONS.filter((version) => enabledProtocols.includes(version));
  for (const name of enabledProtocols) {
    if (versions.includes(name as Version)) continue;
    if (versions.length === 0 || !RETIRED_VERSIONS.includes(name))
      throw new Error(`${prefix}enabledProtocols: ${name} is not supported: use TLSv1.2, TLSv1.3 or both`);
    warn(`${prefix}enabledProtocols: ${name} is no longer safe, and is left out`);
  }
  return versions;
}
