import { type Detector, type DifferenceEvidence, detector, matching } from "../difference.ts";
import type { Setup } from "../setup.ts";

const USE_PROMETHEUS =
  "Set up the Prometheus provider (docs/guides/monitoring.md), and adapt your queries to its names.";
const EXPORTER = /jmx[\w-]*(prometheus|exporter)|jolokia|jmxtrans/i;

/** Settings that name a Java class other than Apache's own. The patterns match `key=value`. */
const CLASSES: readonly (readonly [RegExp, string])[] = [
  [
    /^authProvider\.[^=]*=(?!$|(org\.apache\.zookeeper\.server\.auth\.)?(IP|Digest|X509|SASL|Ensemble|Key)AuthenticationProvider$)/,
    "Move its clients to sasl, x509 or digest first.",
  ],
  [
    /^audit\.impl\.class=(?!$|org\.apache\.zookeeper\.)/,
    "Collect the audit log instead (docs/reference/logs-and-traces.md).",
  ],
  [/^(serverCnxnFactory|watchManagerName)=(?!$|org\.apache\.zookeeper\.)/, "Remove the setting."],
];

/** Classes that are ignored: the server starts, but without what they do. */
export const javaClass = detector("java-class", "breaks", (setup) =>
  CLASSES.flatMap(([pattern, advice]) =>
    matching(setup, pattern).map((line) => `${line} needs Java. ${advice}`),
  ),
);

/** Providers and formats with which the server does not start. */
export const javaProvider = detector("java-provider", "refused", (setup) => [
  ...matching(setup, /^ssl\.authProvider=(?!(x509)?$)/).map(
    (line) => `${line} needs Java. Choose the identity with ssl.x509.clientCertIdType instead.`,
  ),
  ...matching(setup, /^ssl\.(quorum\.)?context\.supplier\.class=./).map(
    (line) => `${line} needs Java. Use a key store and a trust store instead.`,
  ),
  ...matching(setup, /Store\.(type=|location=.*\.)bcfks$/i).map(
    (line) => `${line} needs Java. Convert the store to PKCS#12 or PEM.`,
  ),
  ...setup.stores.map(({ error }) => error && `Menagerie cannot read a store: ${error}`),
]);

/** A module of another class still works if its section also has users or credentials that Menagerie reads. */
export const loginModule: Detector = {
  id: "login-module",
  find: ({ logins }) =>
    [...logins].flatMap(([name, { foreignModules, users, own, kerberos }]) =>
      foreignModules.map((module): DifferenceEvidence => {
        const text = `The JAAS section ${name} names ${module}`;
        return users.size > 0 || own !== undefined || kerberos !== undefined
          ? { impact: "note", text }
          : {
              impact: "breaks",
              text: `${text}, which needs Java. Use DigestLoginModule or Krb5LoginModule.`,
            };
      }),
    ),
};

/** Agents that publish JMX beans. */
export const jmxExporter = detector("jmx-exporter", "breaks", (setup) =>
  agentsOf(setup)
    .filter((agent) => EXPORTER.test(agent))
    .map((agent) => `${agent} needs Java, so its port will be closed. ${USE_PROMETHEUS}`),
);

/** Apache's script always enables local JMX, so only a port shows that somebody uses it. */
export const jmxPort = detector("jmx-port", "breaks", (setup) => {
  const { JMXPORT: port, JMXDISABLE: disabled } = setup.variables;
  const fromScript = port && (!disabled || disabled === "false") ? [`JMXPORT=${port}`] : [];
  return [...fromScript, ...matching(setup, /^com\.sun\.management\.jmxremote\.port=/)].map(
    (line) => `${line} opens a JMX port, which Menagerie does not have. ${USE_PROMETHEUS}`,
  );
});

/** Properties without which a member may not find its KDC or its peers. */
export const jvmLookups = detector("jvm-lookups", "breaks", (setup) => [
  ...matching(setup, /^java\.security\.krb5\.(realm|kdc)=./).map(
    (line) => `${line} needs Java. Put the realm and its KDC into krb5.conf.`,
  ),
  ...matching(setup, /^jdk\.net\.hosts\.file=./).map(
    (line) => `${line} needs Java. Put its entries into /etc/hosts.`,
  ),
]);

/** Settings that another start script would apply. */
export const ignoredFlags = detector("ignored-flags", "breaks", ({ ignored }) => ignored);

/** The remaining options that only a JVM applies. */
export const jvmOptions = detector("jvm-options", "note", (setup) =>
  [
    ...agentsOf(setup).filter((agent) => !EXPORTER.test(agent)),
    ...setup.flags.ignored.filter((word) => word.startsWith("-Xmx") && !setup.variables.ZK_SERVER_HEAP),
    ...matching(
      setup,
      /^(java\.security\.(properties|manager|policy)|logback\.configurationFile|log4j\.configuration)=/,
    ),
  ].join(" "),
);

/** The options of an agent are left out, because they can contain a password. */
function agentsOf({ flags }: Setup): string[] {
  return flags.ignored
    .filter((word) => /^-(javaagent|agentpath):/.test(word))
    .map((word) => word.split("=")[0]!);
}
