import { Secret } from "../../base/secret.ts";
import { type Effect, named, type Option, type OptionSection, passThrough } from "../option.ts";
import { className, list, orNull, ratio, secret, text } from "../text-type.ts";
import { bool, integer, optionalPort, type ValueType } from "../value-type.ts";

const BY_CONTENTS: Effect = { kind: "none", reason: "the format of a store is detected from its contents" };

const metricsPath = (key: string): Option<string | null> =>
  named({
    key: `metricsProvider.ssl.${key}`,
    type: orNull(text("path")),
    default: null,
    defaultText: "unset",
    importance: "should",
    since: "3.10",
  });

const metricsSecret = (key: string): Option<Secret> =>
  named({
    key: `metricsProvider.ssl.${key}`,
    type: secret(),
    default: new Secret(""),
    defaultText: '""',
    importance: "should",
    since: "3.10",
  });

/** Where numbers go besides `mntr` and the admin commands. */
export const metricsOptions = {
  /** Selects whether metrics are available only through `mntr`, or also exported to Prometheus. */
  provider: named<"default" | "prometheus" | "null">({
    key: "metricsProvider.className",
    type: className(
      {
        "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider": "default",
        "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider": "prometheus",
        "org.apache.zookeeper.metrics.impl.NullMetricsProvider": "null",
      },
      "metrics provider class was not found",
    ),
    default: "default",
    defaultText: "DefaultMetricsProvider",
    importance: "must",
    since: "3.6",
  }),
  /** The address the exporter listens on. */
  httpHost: named({
    key: "metricsProvider.httpHost",
    type: text("host"),
    default: "0.0.0.0",
    importance: "must",
    since: "3.8",
  }),
  /** The port on which the exporter serves `/metrics`. */
  httpPort: named({
    key: "metricsProvider.httpPort",
    type: optionalPort(),
    default: null,
    defaultText: "7000 unless httpsPort is set",
    importance: "must",
    since: "3.6",
  }),
  /** The port on which the exporter serves `/metrics` over TLS. If it equals `httpPort`, it serves both. */
  httpsPort: named({
    key: "metricsProvider.httpsPort",
    type: optionalPort(),
    default: null,
    defaultText: "unset",
    importance: "should",
    since: "3.10",
  }),
  /** Also export the `jvm_*` and `process_*` metrics. */
  exportsProcess: named({
    key: "metricsProvider.exportJvmInfo",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.6",
  }),
  /** The rotation interval of exported quantiles, which cover between one and two intervals. */
  summaryRotateIntervalMs: named({
    key: "metricsProvider.prometheusMetricsSummaryRotateIntervalSeconds",
    type: integer("s", { min: 1, scale: 1000 }),
    default: 60_000,
    defaultText: "60",
    importance: "should",
    since: "3.10",
  }),
  /** The key store with the exporter's key and certificate. */
  keyStoreLocation: metricsPath("keyStore.location"),
  /** The password of the key store. */
  keyStorePassword: metricsSecret("keyStore.password"),
  /** The format of the key store. */
  keyStoreType: { ...metricsPath("keyStore.type"), effect: BY_CONTENTS },
  /** The trust store with the CAs that the exporter accepts. */
  trustStoreLocation: metricsPath("trustStore.location"),
  /** The password of the trust store. */
  trustStorePassword: metricsSecret("trustStore.password"),
  /** The format of the trust store. */
  trustStoreType: { ...metricsPath("trustStore.type"), effect: BY_CONTENTS },
  /** The revocation lists for scrapers. If unset, those of `ssl.*` or `ssl.quorum.*` with the same trust store apply. */
  crlLocation: { ...metricsPath("crl.location"), since: "Menagerie 0.3" },
  /** Scrapers must present a certificate. */
  needsClientAuth: named({
    key: "metricsProvider.ssl.need.client.auth",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.10",
  }),
  /** Request a certificate from scrapers. */
  wantsClientAuth: named({
    key: "metricsProvider.ssl.want.client.auth",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.10",
  }),
  /** The TLS protocols that the exporter accepts. */
  enabledProtocols: named({
    key: "metricsProvider.ssl.enabledProtocols",
    type: list(),
    default: [],
    defaultText: "the library's",
    since: "3.10",
  }),
  /** The cipher suites that the exporter accepts. */
  cipherSuites: named({
    key: "metricsProvider.ssl.ciphersuites",
    type: list(),
    default: [],
    defaultText: "the library's",
    since: "3.10",
  }),
} satisfies OptionSection;

function pathStat<T>(key: string, type: ValueType<T>, value: NoInfer<T>, defaultText?: string): Option<T> {
  return passThrough<T>({
    key: `pathStats.${key}`,
    type,
    default: value,
    since: "3.6",
    ...(defaultText === undefined ? {} : { defaultText }),
  });
}

/** Statistics of the most requested paths. */
export const pathStatsOptions = {
  /** Log the most frequently used paths, and export full paths to Prometheus instead of their first component. */
  isEnabled: pathStat("enabled", bool(), false),
  /** How many time slots are kept. */
  slotCapacity: pathStat("slotCapacity", integer("slots", { min: 1 }), 60),
  /** The length of a time slot. */
  slotDurationMs: pathStat("slotDuration", integer("s", { min: 1, scale: 1000 }), 15_000, "15"),
  /** The depth at which paths are truncated in path statistics and in `top_traffic`. */
  depthMax: pathStat("maxDepth", integer("levels", { min: 1 }), 6),
  /** The fraction of requests that are sampled. */
  sampleRate: pathStat("sampleRate", ratio(0, 1), 0.1),
  /** The delay before the first report. */
  initialDelayMs: pathStat("initialDelay", integer("min", { min: 0, scale: 60_000 }), 300_000, "5"),
  /** The interval between reports. */
  delayMs: pathStat("delay", integer("min", { min: 1, scale: 60_000 }), 300_000, "5"),
  /** The number of paths in each report. */
  topPathsMax: pathStat("topPathMax", integer("paths", { min: 1 }), 20),
} satisfies OptionSection;
