import { matching } from "../differences/difference.ts";
import { findDifferences } from "../differences/find-differences.ts";
import type { Setup } from "../differences/setup.ts";

/** What the settings of an Apache server mean for Menagerie. */
export interface Compatibility {
  readonly blockers: readonly string[];
  readonly notes: readonly string[];
}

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
  [
    /^audit\.enable=true/,
    "The audit log is on. Menagerie does not read logback.xml; see docs/reference/logs-and-traces.md.",
  ],
];

/**
 * Judges one server's set-up by the table of differences.
 * @param accepted the differences whose loss the operator accepts
 */
export function compatibilityOf(setup: Setup, accepted: readonly string[] = []): Compatibility {
  const found = findDifferences(setup, accepted);
  return {
    blockers: found.filter(({ impact }) => impact !== "note").map(({ text }) => text),
    notes: [
      ...FEATURES.filter(([pattern]) => matching(setup, pattern).length > 0).map(([, note]) => note),
      ...found.filter(({ impact }) => impact === "note").map(({ text }) => text),
      ...setup.notices.map(({ message }) => message),
      ...setup.gaps.map((gap) => `Not examined: ${gap}`),
    ],
  };
}
