import { expect, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";
import { JAAS, SASL_REQUIRED } from "../../support/ensemble/quorum-secrets.ts";

function noticesOf(entries: Record<string, string>) {
  const { notices } = configFromEntries(
    { dataDir: "/data", clientPort: "0", ...entries },
    [],
    () => undefined,
  );
  return notices.filter(({ message }) => message.includes("no effect without"));
}

const PROMETHEUS = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

test.each([
  ["admin.serverPort", "8081", "admin.enableServer", "true"],
  ["metricsProvider.httpPort", "7001", "metricsProvider.className", PROMETHEUS],
  ["backup.interval", "2h", "backup.to", "/backups"],
  ["jvm.pause.sleep.time.ms", "100", "jvm.pause.monitor", "true"],
  ["ssl.clientAuth", "none", "client.portUnification", "true"],
  ["localSessionsUpgradingEnabled", "true", "localSessionsEnabled", "true"],
  ["emulate353TTLNodes", "true", "extendedTypesEnabled", "true"],
  ["autopurge.snapRetainCount", "5", "autopurge.purgeInterval", "1"],
  ["connection_throttle_fill_count", "2", "connection_throttle_tokens", "10"],
])("%s=%s gets a warning that names %s, until that is set", (key, value, needed, neededValue) => {
  expect(noticesOf({ [key]: value })).toEqual([
    { level: "warn", key, code: "option-inactive", message: expect.stringContaining(needed) },
  ]);
  expect(noticesOf({ [key]: value, [needed]: neededValue }).map((notice) => notice.key)).not.toContain(key);
});

test("admin.publishedOnLoopback gets a warning until local callers are trusted", () => {
  const entries = { "admin.enableServer": "true", "admin.publishedOnLoopback": "true" };
  expect(noticesOf(entries)).toMatchObject([
    {
      level: "warn",
      message: "admin.publishedOnLoopback has no effect without admin.trustLocalCallers=true",
    },
  ]);
  expect(noticesOf({ ...entries, "admin.trustLocalCallers": "true" })).toEqual([]);
});

test("a feature that was turned off on purpose gets one notice, which is not a warning", () => {
  expect(
    noticesOf({ "admin.enableServer": "false", "admin.serverPort": "8081", "admin.needClientAuth": "true" }),
  ).toMatchObject([
    { level: "info", message: expect.stringContaining("admin.serverPort, admin.needClientAuth") },
  ]);
});

test("the lines of a sample file, and lines that turn something off, get no notice", () => {
  expect(noticesOf({ initLimit: "10", syncLimit: "5", "admin.restore.enabled": "false" })).toEqual([]);
});

test.each([
  ["kerberos.removeHostFromPrincipal", "true"],
  ["kerberos.removeRealmFromPrincipal", "true"],
  ["security.auth_to_local", "DEFAULT"],
  ["SASLAuthenticationProvider.superPassword", "s3cr3t"],
  ["sasl.serverconfig", "Other"],
  ["superUser", "ann"],
])("%s gets a warning until clients can log in by SASL", (key, value) => {
  expect(noticesOf({ [key]: value })).toEqual([
    { level: "warn", key, code: "option-inactive", message: expect.stringContaining("JAAS") },
  ]);
  const entries = { dataDir: "/data", clientPort: "0", [key]: value, "sasl.passwordFile": "/users" };
  const { notices } = configFromEntries(entries, [], (path) =>
    path === "/users" ? Buffer.from("") : undefined,
  );
  expect(notices.filter(({ message }) => message.includes("no effect without"))).toEqual([]);
});

test.each<[Record<string, string>, string[]]>([
  [{ "ssl.keyStore.location": "" }, []],
  [{ "admin.enableServer": "true", "admin.portUnification": "true", "admin.needClientAuth": "true" }, []],
  [{ "autopurge.snapRetainCount": "5", "history.keep": "1d" }, []],
  [
    { "admin.forceHttps": "true", "ssl.quorum.clientAuth": "want" },
    ["admin.forceHttps", "ssl.quorum.clientAuth"],
  ],
])("of %j, %j have no effect", (entries, keys) => {
  expect(noticesOf(entries).map(({ key }) => key)).toEqual(keys);
});

const ADMIN = { "admin.enableServer": "true", "admin.needClientAuth": "true" };
const METRICS = { "metricsProvider.className": PROMETHEUS, "metricsProvider.ssl.need.client.auth": "true" };
const QUORUM = {
  initLimit: "10",
  syncLimit: "5",
  "server.1": "a:2888:3888",
  "server.2": "b:2888:3888",
  "ssl.quorum.keyStore.location": "/key.pem",
  "ssl.quorum.trustStore.location": "/ca.pem",
};
const CLIENT = { "ssl.clientAuth": "need", "ssl.keyStore.location": "/key.pem" };

test.each<[Record<string, string>, string, Record<string, string>[]]>([
  [
    ADMIN,
    "admin.forceHttps=true",
    [{ "admin.forceHttps": "true" }, { "admin.portUnification": "true" }, { "admin.enableServer": "false" }],
  ],
  [METRICS, "metricsProvider.httpsPort", [{ "metricsProvider.httpsPort": "7443" }]],
  [CLIENT, "secureClientPort", [{ secureClientPort: "2281" }, { "client.portUnification": "true" }]],
  [
    { "enforce.auth.schemes": "digest" },
    "enforce.auth.enabled=true",
    [{ "enforce.auth.enabled": "true" }, { "enforce.auth.enabled": "false" }],
  ],
  [
    QUORUM,
    "sslQuorum=true",
    [
      { sslQuorum: "true" },
      { sslQuorum: "false" },
      { portUnification: "true" },
      { "admin.enableServer": "true", "admin.forceHttps": "true" },
      // Apache's manual adds only this line to the stores, because its AdminServer is on by default.
      { "admin.portUnification": "true" },
    ],
  ],
])("%j stops the start without %s", (entries, needed, cures) => {
  const load = (more = {}) =>
    configFromEntries({ dataDir: "/data", clientPort: "2181", ...entries, ...more }, [], (path) =>
      path.endsWith("myid") ? Buffer.from("1") : undefined,
    );
  expect(load).toThrow(`leaves the port open without ${needed}`);
  for (const cure of cures) expect(() => load(cure)).not.toThrow();
});

test.each([
  ["", true],
  ['principal="learner/a@R"', false],
])("a required Kerberos login with %j gets a warning: %s", (principal, warns) => {
  const section = (name: string, options: string) => `${name} { Krb5LoginModule required ${options}; };`;
  const jaas =
    section("QuorumServer", 'useKeyTab=true keyTab="/k" principal="zkquorum/a@R"') +
    section("QuorumLearner", `useTicketCache=true ${principal}`);
  const entries = {
    dataDir: "/data",
    clientPort: "2181",
    ...QUORUM,
    sslQuorum: "false",
    ...SASL_REQUIRED,
    [JAAS]: "/jaas",
  };
  const { notices } = configFromEntries(entries, [], (path) =>
    path === "/jaas" ? Buffer.from(jaas) : path.endsWith("myid") ? Buffer.from("1") : undefined,
  );
  expect(notices.some(({ message }) => message.includes("names no principal"))).toBe(warns);
});
