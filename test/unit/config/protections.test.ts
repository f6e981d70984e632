import { join } from "node:path";
import { expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { TestCa } from "../../support/security/test-ca.ts";

function fileWith(...lines: string[]): string {
  const text = [`dataDir=${directoryWith()}`, "clientPort=1", ...lines].join("\n");
  return join(directoryWith({ "zoo.cfg": text }), "zoo.cfg");
}

test.each([
  ["sessionRequireClientSASLAuth=true # since the audit", "write the comment on a line of its own"],
  ["enforce.auth.enabled=yes", "must be true or false"],
  ["ssl.quorum.hostnameVerification=", "must be true or false"],
  ["metricsProvider.ssl.need.client.auth=1", "must be true or false"],
  ["zookeeper.sessionRequireClientSASLAuth=true", "Write sessionRequireClientSASLAuth,"],
  ["sessionRequireClientSaslAuth=true", "Write sessionRequireClientSASLAuth,"],
  ["sslQuorum\\u200b=true", "Write sslQuorum,"],
  ["ssl.crl.locaton=/crl.pem", "Write ssl.crl.location,"],
  ["clientPortAdress=127.0.0.1", "Write clientPortAddress,"],
  ["ssl.metricsOnlySubject=prometheus", "Write it like CN=prometheus"],
  ["ssl.metricsOnlySubject=CN=prometheus, O=Acme", "without spaces after the commas"],
  ["ssl.metricsOnlySubject=CN=prometheus # for metrics", "write the comment on a line of its own"],
  ["ssl.context.supplier.class=com.example.Tls", "a Java class cannot run here"],
])("%j stops the start, and `check` names its line", async (line, advice) => {
  const file = fileWith(line);
  expect(() => loadConfig(file)).toThrow(advice);
  expect(await runMenagerie(["check", file])).toMatchObject({
    code: 2,
    err: expect.stringContaining(`${file} line 3: `),
  });
});

test.each([
  ["-Dzookeeper.enforce.auth.enabled=on", "must be true or false"],
  ["-DsessionRequireClientSASLAuth=true", "Write -Dzookeeper.sessionRequireClientSASLAuth,"],
  ["-Dzookeeper.sslQuorum=true", "Write sslQuorum in zoo.cfg,"],
])("so does the flag %s", (flag, advice) => {
  expect(() => loadConfig(fileWith(), [flag])).toThrow(advice);
});

test("the value of a misspelt key is not shown", () => {
  expect(() => loadConfig(fileWith("ssl.keystore.password=s3cr3t"))).toThrow(/^(?!.*s3cr3t).*line 3/);
});

test("slips that open nothing are accepted", () => {
  const file = fileWith(
    "requireClientAuthScheme=sasl",
    "jaasLoginRenew=3600000",
    "skipACL=true",
    "zookeeper.superUser=admin",
    "snapcount=5",
    "ssl.crl=",
    String.raw`ssl.metricsOnlySubject=CN=prometheus,O=Acme\\, Inc.`,
    "ssl.context.supplier.class=",
    "audit.enable=TRUE",
    "zookeeper.audit.enable=true",
  );
  const ofClients = ["client.secure=true", "sasl.client=false", "ssl.keyStore.type=PEM"];
  const flags = ofClients.map((flag) => `-Dzookeeper.${flag}`);
  expect(loadConfig(file, flags).audit.isEnabled).toBe(true);
});

test.each([
  ["-Dzookeeper.sessionRequireClientSASLAuth=true", 2],
  ["-Dzookeeper.snapCount=7 -Dzookeeper.ssl.trustStore.location=/kafka.jks", 0],
  ["-Dzookeeper.ssl.protocol=TLSv1.2 -Dzookeeper.ssl.hostnameVerification=false", 0],
  ["-Dzookeeper.sessionRequireClientSASLAuth=false -Dzookeeper.audit.enable=false", 0],
  ["-Dzookeeper.admin.snapshot.enabled=false", 2],
])("with KAFKA_OPTS=%s, `check` exits with %i", async (KAFKA_OPTS, code) => {
  expect(await runMenagerie(["check", fileWith()], { variables: { KAFKA_OPTS } })).toMatchObject({
    code,
    err: expect.stringContaining("Move the flags to SERVER_JVMFLAGS"),
  });
});

test("a TLS setting in KAFKA_OPTS stops a server that has TLS for clients", async () => {
  const store = join(directoryWith({ store: new TestCa().issue("server") }), "store");
  const file = fileWith("secureClientPort=2", "ssl.clientAuth=none", `ssl.keyStore.location=${store}`);
  const variables = { KAFKA_OPTS: "-Dzookeeper.ssl.enabledProtocols=TLSv1.3" };
  expect(await runMenagerie(["check", file], { variables })).toMatchObject({
    code: 2,
    err: expect.stringContaining("the protection of -Dzookeeper.ssl.enabledProtocols"),
  });
});

test.each([
  ["secureClientPort=2", true],
  ["secureClientPort=2\nssl.clientAuth=want", true],
  ["client.portUnification=true", true],
  ["secureClientPort=2\nssl.clientAuth=none", false],
])("without a trust store, %j is refused: %s", async (lines, isRefused) => {
  const store = join(directoryWith({ store: new TestCa().issue("server") }), "store");
  const { code, err } = await runMenagerie(["check", fileWith(lines, `ssl.keyStore.location=${store}`)]);
  expect([code !== 0, err.includes("set ssl.trustStore.location")]).toEqual([isRefused, isRefused]);
});

const SASL = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

test.each([
  [["requireClientAuthScheme=sasl"], [], true],
  [["zookeeper.requireClientAuthScheme=sasl"], [], true],
  [[], ["-Dzookeeper.requireClientAuthScheme=sasl"], true],
  [[], ["-DrequireClientAuthScheme=sasl"], true],
  [["requireClientAuthScheme=sasl", "sessionRequireClientSASLAuth=false"], [], true],
  [["requireClientAuthScheme=sasl", "sessionRequireClientSASLAuth=true"], [], false],
  [["requireClientAuthScheme=sasl", "enforce.auth.enabled=true", "enforce.auth.schemes=sasl"], [], false],
  [["requireClientAuthScheme="], [], false],
])("with %j and %j, the server starts and warns of an open port: %s", (lines, flags, warns) => {
  const { notices } = loadConfig(fileWith(SASL, ...lines), flags);
  const warnings = notices.filter(({ message }) =>
    /is open.*sessionRequireClientSASLAuth=true/.test(message),
  );
  expect(warnings.map(({ level }) => level)).toEqual(warns ? ["warn"] : []);
});

test.each([
  ["ssl.clientAuth=NEED", "client.portUnification"],
  ["admin.enableServer=true\nadmin.needClientAuth=true", "admin.forceHttps"],
])("%j starts if %s is false, but not if it is empty", (demand, toggle) => {
  expect(() => loadConfig(fileWith(demand, `${toggle}=false`))).not.toThrow();
  expect(() => loadConfig(fileWith(demand, `${toggle}=`))).toThrow("leaves the port open");
});
