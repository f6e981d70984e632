import type { Config, ConfigNotice } from "./config.ts";
import type { Option } from "./option.ts";
import type { OptionReader } from "./option-reader.ts";
import { schema } from "./schema.ts";

/** Options that do nothing while a feature is off. */
interface Dependency {
  readonly options: readonly Option<unknown>[];
  readonly isOn: boolean;
  /** What turns the feature on. */
  readonly needs: string;
  /** The feature's switch. An operator who has set it has turned the feature off on purpose. */
  readonly toggle?: Option<unknown>;
  /** True for options that are often unused because several servers or roles share one file. */
  readonly isCommon?: boolean;
}

/** The first two are in every sample file. The others act on a standalone server too, or have a notice of their own. */
const NOT_ENSEMBLE_ONLY = [
  "initLimit",
  "syncLimit",
  "standaloneEnabled",
  "dynamicConfigFile",
  "sslQuorumReloadCertFiles",
  "peerType",
];

/** Returns a notice for each feature that is off although some of its options are set. */
export function noticesAboutInactiveOptions(config: Config, reader: OptionReader): ConfigNotice[] {
  const reported = new Set<string>();
  const notices: ConfigNotice[] = [];
  for (const { options, isOn, needs, toggle, isCommon } of dependenciesOf(config)) {
    if (isOn) continue;
    const keys = options
      .filter((option) => option !== toggle && option.effect.kind === "now" && !reported.has(option.key))
      .filter((option) => isTurnedOn(option, reader))
      .map(({ key }) => key);
    if (keys.length === 0) continue;
    for (const key of keys) reported.add(key);
    const isIntended = isCommon || (toggle !== undefined && reader.find(toggle) !== undefined);
    const message = `${keys.join(", ")} ${keys.length === 1 ? "has" : "have"} no effect without ${needs}`;
    notices.push({ level: isIntended ? "info" : "warn", key: keys[0], message, code: "option-inactive" });
  }
  return notices;
}

/** A line that only turns something off loses nothing by having no effect. */
function isTurnedOn(option: Option<unknown>, reader: OptionReader): boolean {
  const value = reader.find(option)?.value;
  return value !== undefined && !/^(false|off|no|)$/i.test(value);
}

function dependenciesOf(config: Config): Dependency[] {
  return [...operatorFeatures(config), ...securityFeatures(config), ...serverFeatures(config)];
}

function startingWith(prefix: string, section: Readonly<Record<string, Option<unknown>>>): Option<unknown>[] {
  return Object.values(section).filter(({ key }) => key.startsWith(prefix));
}

function byToggle(toggle: Option<unknown>, isOn: boolean, options: readonly Option<unknown>[]): Dependency {
  return { toggle, isOn, options, needs: `${toggle.key}=true` };
}

function operatorFeatures({ admin, metrics, backup, log }: Config): Dependency[] {
  const { exportsProcess, summaryRotateIntervalMs } = schema.metrics;
  const alsoOnAdminPort: Option<unknown>[] = admin.isEnabled ? [exportsProcess, summaryRotateIntervalMs] : [];
  return [
    byToggle(schema.admin.isEnabled, admin.isEnabled, [
      ...startingWith("admin.", schema.admin),
      schema.auth.trustsForwardedFor,
    ]),
    byToggle(schema.admin.trustsLocalCallers, admin.trustsLocalCallers, [schema.admin.isPublishedOnLoopback]),
    {
      options: [schema.admin.tlsStores],
      isOn: admin.forcesHttps || admin.isPortUnified,
      needs: "admin.forceHttps=true or admin.portUnification=true",
    },
    byToggle(schema.admin.allowsRestore, admin.allowsRestore, [schema.admin.restoreBytesMax]),
    {
      options: [schema.admin.httpApiOrigins],
      isOn: admin.httpApiMode !== "off" && (admin.httpApiMode !== "auto" || admin.dashboardMode !== "off"),
      needs: "the HTTP API (admin.httpApi)",
      toggle: schema.admin.httpApiMode,
    },
    {
      options: startingWith("metricsProvider.", schema.metrics).filter(
        (each) => !alsoOnAdminPort.includes(each),
      ),
      isOn: metrics.provider === "prometheus",
      needs: "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
      toggle: schema.metrics.provider,
    },
    {
      options: startingWith("metricsProvider.ssl.", schema.metrics),
      isOn: metrics.httpsPort !== null,
      needs: "metricsProvider.httpsPort",
    },
    {
      options: Object.values(schema.backup),
      isOn: backup.location !== null,
      needs: "backup.to",
    },
    byToggle(schema.log.watchesStalls, log.watchesStalls, startingWith("jvm.pause.", schema.log)),
  ];
}

function securityFeatures({ admin, auth, clients, ensemble }: Config): Dependency[] {
  const hasClientTls = clients.securePort !== null || clients.isPortUnified;
  const hasQuorumTls = ensemble.isDistributed && (ensemble.hasTls || ensemble.isPortUnified);
  const hasHttps = admin.isEnabled && (admin.forcesHttps || admin.isPortUnified);
  const { digestEnabled, enforced, enforcedSchemes } = schema.authSwitches;
  return [
    { options: [schema.clients.address], isOn: clients.port !== null, needs: "clientPort" },
    { options: [schema.clients.secureAddress], isOn: clients.securePort !== null, needs: "secureClientPort" },
    {
      options: [schema.clients.ioThreads],
      isOn: hasClientTls,
      needs: "secureClientPort or client.portUnification=true",
    },
    {
      options: [
        ...Object.values(schema.clientTls),
        schema.clients.reloadsCertificates,
        schema.clients.outstandingHandshakesMax,
        schema.clients.dropsHandshakesWhileNotServing,
      ],
      // The x509 scheme checks certificates against the client stores, also those of the AdminServer's callers.
      isOn: hasClientTls || auth.schemes.includes("x509"),
      needs: "secureClientPort or client.portUnification=true",
    },
    {
      options: [...Object.values(schema.quorumTls), schema.ensemble.reloadsCertificates],
      isOn: hasQuorumTls || hasHttps,
      needs: "sslQuorum=true in an ensemble, or an AdminServer with HTTPS",
      toggle: schema.ensemble.hasTls,
    },
    {
      options: [schema.auth.x509SuperUser, ...Object.values(schema.certificateIdentity)],
      isOn: auth.schemes.includes("x509"),
      needs: "secureClientPort, or the X509AuthenticationProvider in authProvider.*",
    },
    byToggle(digestEnabled, auth.schemes.includes("digest"), [schema.auth.superDigest]),
    byToggle(enforced, auth.requiredSchemes.length > 0, [enforcedSchemes]),
    {
      options: [
        schema.auth.removesHostFromPrincipal,
        schema.auth.removesRealmFromPrincipal,
        schema.auth.principalRules,
        schema.auth.saslSuperPassword,
        schema.auth.saslServerSection,
        schema.authSwitches.superUser,
      ],
      isOn: auth.saslLogin !== null,
      needs: "a SASL login: a server section in the JAAS file, or sasl.passwordFile",
    },
    byToggle(schema.quorumSasl.isEnabled, ensemble.sasl.isEnabled, Object.values(schema.quorumSasl)),
  ];
}

function serverFeatures({ clients, ensemble, sessions, storage, tree }: Config): Dependency[] {
  return [
    {
      options: [
        ...Object.values(schema.ensemble).filter(({ key }) => !NOT_ENSEMBLE_ONLY.includes(key)),
        ...Object.values(schema.quorumSasl),
        ...Object.values(schema.multiAddress),
        schema.sessions.hasLocalSessions,
        schema.admin.memberUrls,
      ],
      isOn: ensemble.isDistributed,
      needs: "an ensemble (server.N lines)",
      isCommon: true,
    },
    byToggle(schema.sessions.hasLocalSessions, sessions.hasLocalSessions, [
      schema.sessions.upgradesLocalSessions,
    ]),
    byToggle(schema.tree.hasExtendedTypes, tree.hasExtendedTypes, [schema.tree.emulates353TtlNodes]),
    {
      options: [schema.storage.purgeRetainCount],
      isOn: storage.purgeIntervalMs > 0 || storage.historyKeep !== null,
      needs: "autopurge.purgeInterval above 0",
      toggle: schema.storage.purgeIntervalMs,
    },
    {
      options: Object.values(schema.throttle),
      isOn: clients.throttle.tokensMax > 0,
      needs: "connection_throttle_tokens above 0",
      toggle: schema.throttle.tokensMax,
    },
    byToggle(schema.throttle.isWeighted, clients.throttle.isWeighted, [
      schema.throttle.globalSessionWeight,
      schema.throttle.localSessionWeight,
      schema.throttle.renewSessionWeight,
    ]),
  ];
}
