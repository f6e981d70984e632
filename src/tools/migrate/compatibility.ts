import { ConfigError } from "../../config/config-error.ts";
import { OptionReader } from "../../config/option-reader.ts";
import { resolveAuth } from "../../config/resolve-auth.ts";
import { allOptions } from "../../config/schema.ts";
import type { FileSettings } from "../../config/settings.ts";

/** What the settings of an Apache server mean for Menagerie. */
export interface Compatibility {
  readonly blockers: readonly string[];
  readonly notes: readonly string[];
}

/** Settings that load Java code or formats. The patterns match `key=value`. */
const JAVA_ONLY: readonly (readonly [RegExp, string])[] = [
  [/^ssl\.authProvider=(?!x509$)/, "Choose the identity with ssl.x509.clientCertIdType instead."],
  [/^ssl\.(quorum\.)?context\.supplier\.class=./, "Use a key store and a trust store instead."],
  [/Store\.(type=|location=.*\.)bcfks$/i, "Convert the store to PKCS#12 or PEM."],
];

/** Features that work, but need the operator's attention. */
const FEATURES: readonly (readonly [RegExp, string])[] = [
  [/^secureClientPort=/, "Clients use TLS. Menagerie's user must be able to read the stores."],
  [
    /^(sslQuorum=true|ssl\.quorum\.keyStore\.location=)/,
    "With quorum TLS, each certificate must name the host of its server line.",
  ],
  [
    /SASLAuthenticationProvider$|^quorum\.auth\.enableSasl=true/,
    "SASL is in use. Pass the same JAAS file. Kerberos needs the package kerberos.",
  ],
  [
    /^(reconfigEnabled=true|dynamicConfigFile=)/,
    "Reconfig is enabled. Do not change the membership during the migration.",
  ],
  [
    /^extendedTypesEnabled=true/,
    "TTL znodes are enabled. Keep extendedTypesEnabled, also if it is a -D flag.",
  ],
  [/^jute\.maxbuffer=(?!1048575$)/, "jute.maxbuffer is changed. Pass the same value in SERVER_JVMFLAGS."],
  [/^metricsProvider\.className=.*Prometheus/, "Prometheus is in use. Panels about the JVM will stay empty."],
  [/^audit\.enable=true/, "The audit log is on. Menagerie does not read logback.xml; see docs/logs.md."],
];

/** Reads the settings as Menagerie would, without opening the files that they name, which are on another machine. */
export function compatibilityOf(settings: FileSettings): Compatibility {
  const reader = new OptionReader(settings, new Map());
  for (const option of allOptions()) reader.read(option);
  const lines = [...settings.values()].map(({ key, value }) => `${key}=${value}`);
  return {
    blockers: [
      ...reader.problems.map(
        ({ origin: _, ...problem }) => `Menagerie would refuse ${new ConfigError([problem]).message}`,
      ),
      ...foreignProviders(settings),
      ...JAVA_ONLY.flatMap(([pattern, advice]) =>
        lines.filter((line) => pattern.test(line)).map((line) => `${line} needs Java. ${advice}`),
      ),
    ],
    notes: [
      ...FEATURES.filter(([pattern]) => lines.some((line) => pattern.test(line))).map(([, note]) => note),
      ...reader.notices.map(({ message }) => message),
    ],
  };
}

function foreignProviders(settings: FileSettings): string[] {
  const providers = new Map([...settings].filter(([key]) => key.startsWith("authProvider.")));
  const reader = new OptionReader(providers, new Map());
  resolveAuth(providers, new Map(), false, () => undefined, reader);
  return reader.notices
    .flatMap(({ key = "" }) => providers.get(key) ?? [])
    .map(({ key, value }) => `${key}=${value} needs Java. Move its clients to sasl, x509 or digest first.`);
}
