import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { doctor } from "../../../../src/cli/commands/monitor/doctor.ts";
import { check } from "../../../../src/cli/commands/servers/check.ts";
import { applyAssignments, UNKNOWN } from "../../../../src/config/environment/assignments.ts";
import { runChecks } from "../../../../src/monitor/health/check.ts";
import { readDetails } from "../../../../src/monitor/health/read-server.ts";
import type { Impact } from "../../../../src/tools/differences/difference.ts";
import { whenSet } from "../../../../src/tools/differences/difference.ts";
import {
  acceptError,
  DIFFERENCE_IDS,
  findDifferences,
} from "../../../../src/tools/differences/find-differences.ts";
import { readSetup } from "../../../../src/tools/differences/read-setup.ts";
import { HOST_CHECKS } from "../../../../src/tools/doctor/config/host-checks.ts";
import { MIGRATION_CHECKS } from "../../../../src/tools/doctor/migration-checks.ts";
import { compatibilityOf } from "../../../../src/tools/migrate/compatibility.ts";
import { makePlan } from "../../../../src/tools/migrate/make-plan.ts";
import { SERVER_ADDRESSES } from "../../../../src/transport/sockets/address-cache.ts";
import { invocationOf } from "../../../support/cli/run-menagerie.ts";
import { directories, keptOutput } from "../../../support/doctor/helpers.ts";
import { ModelEnsemble, TEMPLATES } from "../../../support/doctor/model-ensemble.ts";
import {
  build,
  buildCa,
  type CertificateSpec,
  EXPIRED,
  EXTENSIONS,
} from "../../../support/security/certificate-builder.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

/** File contents by name. `DIR` is replaced by their directory, and `cfg` is appended to a working zoo.cfg. */
type Files = Readonly<Record<string, string>>;

// The trial start resolves the host of its server line, for which a real resolver can take seconds.
beforeEach(() => {
  const resolve = vi.spyOn(SERVER_ADDRESSES, "resolve").mockResolvedValue(["192.0.2.1"]);
  return () => resolve.mockRestore();
});

const newDirectory = directories();
const ca = new TestCa();
const members = (host: string): string =>
  `initLimit=10\nsyncLimit=5\n${[1, 2, 3].map((id) => `server.${id}=${host}${id}:2888:3888\n`).join("")}`;
const flags = (text: string): Files => ({ "java.env": `SERVER_JVMFLAGS="$SERVER_JVMFLAGS ${text}"\n` });
const jaas = (module: string, cfg = ""): Files => ({
  ...flags("-Djava.security.auth.login.config=DIR/jaas.conf"),
  "jaas.conf": `Server { ${module}; };`,
  cfg,
});
const quorumTls = (hosts: string[], cfg = members("zk")): Files => ({
  myid: "1",
  "key.pem": ca.issue("zk1", { hosts }),
  "trust.pem": ca.pem,
  cfg: `sslQuorum=true\nssl.quorum.keyStore.location=DIR/key.pem\nssl.quorum.trustStore.location=DIR/trust.pem\n${cfg}`,
});
const issued = (root: CertificateSpec, own: CertificateSpec = {}, cfg = ""): Files => {
  const issuer = buildCa("Root", root);
  const stores = { "key.pem": build("zk1", { issuer, host: "zk1", ...own }).store, "trust.pem": issuer.pem };
  return { ...quorumTls([], members("zk") + cfg), ...stores };
};
const KERBEROS = 'Krb5LoginModule required useKeyTab=true keyTab="DIR/keytab" principal="zookeeper/zk1@A"';
const BACKUP_JOB = "admin.enableServer=true\nadmin.snapshot.enabled=true\nsuperUser=super\n";

function write({ cfg = "", ...others }: Files): string {
  const directory = newDirectory();
  const base = "dataDir=DIR\nclientPort=2181\ntickTime=2000\nautopurge.purgeInterval=1\n";
  for (const [name, text] of Object.entries({ ...others, "zoo.cfg": base + cfg }))
    writeFileSync(join(directory, name), text.replaceAll("=DIR", `=${directory}`));
  return join(directory, "zoo.cfg");
}

const setupIn = (file: string) => readSetup(file, { variables: {}, nowMs: Date.now() });

/** The exit codes of `check` and `doctor`, whether a plan is blocked, and what they print. */
async function verdicts(files: Files, accept: string[] = []) {
  const file = write(files);
  const checked = keptOutput();
  const examined = keptOutput();
  const ignore = HOST_CHECKS.map(({ id }) => id);
  const states = new ModelEnsemble().states();
  const plan = makePlan({
    states,
    observed: [],
    settings: [],
    files: [await setupIn(file)],
    templates: TEMPLATES,
    accepted: accept,
  });
  return {
    codes: [
      await check({ configDir: undefined, configName: file, accept, strict: true }, {}, checked),
      await doctor(invocationOf([file], { seconds: 0, data: false, ignore }, examined)),
      Math.min(plan.blockers.length, 1),
    ],
    texts: [checked.text, examined.text, plan.blockers.join("\n")],
  };
}

const CASES: readonly (readonly [id: string, impact: Impact, files: Files])[] = [
  ["jmx-exporter", "breaks", flags("-javaagent:$LIB/jmx_prometheus_javaagent-1.0.1.jar=7071:zk.yaml")],
  ["jmx-port", "breaks", { "zookeeper-env.sh": "export JMXPORT=9999\n" }],
  ["jmx-port", "breaks", flags("-Dcom.sun.management.jmxremote.port=${JMX_PORT}")],
  ["ignored-flags", "breaks", { "java.env": "KAFKA_OPTS=-Dzookeeper.sessionRequireClientSASLAuth=true" }],
  ["ignored-flags", "breaks", { environment: 'JAVA_OPTS="-Xmx1g -Djute.maxbuffer=4000000"' }],
  ["ignored-flags", "breaks", flags("@DIR/missing.options")],
  ["java-class", "breaks", flags("-Dzookeeper.authProvider.1=com.example.Ldap")],
  ["java-class", "breaks", { cfg: "audit.impl.class=com.example.Audit" }],
  ["login-module", "breaks", jaas("com.example.LdapLoginModule required")],
  ["admin-callers", "breaks", { cfg: BACKUP_JOB }],
  ["admin-server-off", "breaks", { cfg: "admin.snapshot.enabled=true" }],
  ["fips-mode", "breaks", jaas('DigestLoginModule required user_a="b"', "fips-mode=true")],
  ["jvm-lookups", "breaks", flags("-Djava.security.krb5.kdc=kdc.test")],
  ["certificate-without-name", "breaks", quorumTls(["192.0.2.1"])],
  ["constrained-authority", "breaks", issued({ days: EXPIRED, extensions: [EXTENSIONS.onlyExampleNames] })],
  ["weak-certificate", "breaks", issued({}, { hash: "sha1" })],
  ["auth-to-local", "refused", flags("-Dzookeeper.security.auth_to_local=RULE:[1:\\$1](\\\\X)s/a/b/")],
  ["invalid-value", "refused", flags("-Dzookeeper.snapCount=many")],
  ["java-provider", "refused", { ...quorumTls(["zk1"]), "key.pem": "no key" }],
  ["jaas-url", "refused", flags("-Djava.security.auth.login.config=jar:/conf.jar")],
  ["online-revocation", "refused", quorumTls(["zk1"], `${members("zk")}ssl.quorum.ocsp=true`)],
  ["online-revocation", "refused", quorumTls(["zk1"], `${members("zk")}ssl.quorum.crl=true`)],
  ["quorum-key-missing", "refused", { myid: "1", cfg: `${members("zk")}sslQuorum=true` }],
  ["server-line-repeated", "refused", { myid: "1", cfg: `${members("zk")}server.01=zk4:2888:3888` }],
  [
    "no-quorum-possible",
    "refused",
    { myid: "1", cfg: `${members("zk")}group.1=1:2:3\nweight.1=0\nweight.2=0\nweight.3=0` },
  ],
  ["admin-callers", "note", { cfg: `${BACKUP_JOB}DigestAuthenticationProvider.superDigest=a:b` }],
  ["admin-server-off", "note", { cfg: "admin.serverPort=9090" }],
  ["admin-snapshot", "note", { cfg: BACKUP_JOB }],
  ["admin-restore", "note", { cfg: "admin.restore.enabled=true" }],
  ["admin-certificates", "note", { cfg: "admin.needClientAuth=true" }],
  ["audit-log", "note", { cfg: "audit.enable=true" }],
  ["byte-order-mark", "note", { cfg: "\ufeffmaxClientCnxns=9" }],
  ["certificate-without-address", "note", quorumTls(["zk1"], members("192.0.2."))],
  ["client-tls", "note", { cfg: "secureClientPort=2281" }],
  ["fips-mode", "note", { cfg: "fips-mode=true" }],
  ["forwarded-for", "note", { cfg: "IPAuthenticationProvider.usexforwardedfor=true" }],
  ["jaas-variable", "note", jaas('DigestLoginModule required user_a="${secret}"')],
  ["jvm-options", "note", flags("-javaagent:profiler.jar")],
  ["kerberos", "note", jaas(KERBEROS)],
  ["login-module", "note", jaas('com.example.Module required user_a="b"')],
  ["observer-master", "note", { cfg: "observerMasterPort=2191" }],
  ["observer-without-log", "note", { cfg: "syncEnabled=false" }],
  ["oracle", "note", { cfg: "oraclePath=DIR/oracle" }],
  ["peer-identity", "note", quorumTls(["elsewhere"])],
  ["property-in-file", "note", { cfg: "jute.maxbuffer=4000000" }],
  ["quorum-login-missing", "note", jaas(KERBEROS, "quorum.auth.enableSasl=true")],
  ["quorum-login-optional", "note", { cfg: "quorum.auth.enableSasl=true" }],
  ["read-only-mode", "note", flags("-Dreadonlymode.enabled=true")],
  ["reconfig", "note", { cfg: "reconfigEnabled=true" }],
  ["retired-ca", "note", { cfg: "client.certReload=true" }],
  ["session-upgrade", "note", { cfg: "localSessionsUpgradingEnabled=true" }],
  ["small-buffer", "note", flags("-Djute.maxbuffer=100")],
  ["throttle-stall-time", "note", { cfg: "request_throttle_stall_time=50" }],
  ["ticket-cache", "note", jaas(`${KERBEROS} useTicketCache=true`)],
];

describe("the table of differences", () => {
  it.each(CASES)("finds %s (%s)", async (id, impact, files) => {
    expect(findDifferences(await setupIn(write(files)))).toContainEqual({
      id,
      impact,
      text: expect.any(String),
    });
  });

  it("has a case for every detector", () => {
    // The epoch comes from running servers, so migrate.ci.test.ts covers it.
    expect(DIFFERENCE_IDS.filter((id) => !CASES.some(([tested]) => tested === id))).toEqual(["epoch-limit"]);
  });

  it("finds nothing in a plain ensemble with quorum TLS", async () => {
    expect(findDifferences(await setupIn(write(quorumTls(["zk1"]))))).toEqual([]);
  });

  it("reports which files it could not read", async () => {
    const { "key.pem": _, ...files } = quorumTls(["zk1"]);
    const { gaps } = await setupIn(
      write({ ...files, "java.env": ". /etc/default/zk\nJVMFLAGS=-Da=$(hostname)" }),
    );
    expect(gaps.join("\n")).toMatch(/java\.env includes.*\n.*-Da.*\n.*key\.pem/);
  });
});

describe("check, doctor and migrate plan", () => {
  it.each(CASES.filter(([, impact]) => impact !== "note"))("all fail for %s", async (id, impact, files) => {
    const { codes, texts } = await verdicts(files);
    expect(codes).not.toContain(0);
    // A failed start reports the error with its own message.
    for (const text of impact === "breaks" ? texts : texts.slice(2)) expect(text).toContain(`[${id}]`);
  });

  it.each<[string, Files]>([
    ["nothing special", {}],
    ["local JMX and heap options", flags("-Xmx1g -Dcom.sun.management.jmxremote -XX:+UseG1GC")],
    [
      "JAVA_OPTS without a setting of the server",
      { environment: 'JAVA_OPTS="-Xmx1g -Dfile.encoding=UTF-8"' },
    ],
    [
      "JAVA_OPTS that java.env passes on",
      { "java.env": "JAVA_OPTS=-Dzookeeper.snapCount=90000\nJVMFLAGS=$JAVA_OPTS" },
    ],
    ["a disabled JMX port", { "java.env": "JMXPORT=9999\nJMXDISABLE=true" }],
    ["an exporter in a comment", { "java.env": '# JVMFLAGS="-javaagent:jmx_prometheus_javaagent.jar"' }],
    ["Apache's classes", { cfg: "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory" }],
    ["a SASL super user without a backup job", { cfg: "superUser=super" }],
    ["a rule with quoted text", { cfg: "security.auth_to_local=RULE:[1:$1@$0](.*@\\\\QA.B\\\\E)s/@.*//" }],
  ])("all succeed with %s", async (_, files) => {
    expect((await verdicts(files)).codes).toEqual([0, 0, 0]);
  });

  it.each<[string, Files]>([
    ["a backup job that is admitted", { cfg: `${BACKUP_JOB}admin.admitAllCallers=true` }],
    ["an expired authority", issued({ days: EXPIRED })],
    ["SHA-1 where it is allowed", issued({}, { hash: "sha1" }, "ssl.quorum.allowWeakCertificates=true")],
  ])("do not block the migration for %s", async (_, files) => {
    const { codes } = await verdicts(files);
    expect([codes[0], codes[2]]).toEqual([0, 0]);
  });

  it("check only warns of a difference without --strict", async () => {
    const output = keptOutput();
    const code = await check(
      { configDir: undefined, configName: write({ "java.env": "JMXPORT=9999" }) },
      {},
      output,
    );
    expect([code, output.text]).toEqual([0, expect.stringMatching(/^warn: .*\[jmx-port\]/m)]);
  });

  it("let the operator accept a loss, but not a startup failure", async () => {
    expect((await verdicts({ "java.env": "JMXPORT=9999" }, ["jmx-port"])).codes).toEqual([0, 1, 0]);
    expect((await verdicts(flags("-Dzookeeper.snapCount=x"), ["invalid-value"])).codes).toEqual([2, 2, 1]);
    expect((await verdicts({}, ["jmx"])).texts[0]).toContain('there is no difference "jmx"');
  });

  it("never show the options of an agent", async () => {
    const { texts } = await verdicts(flags("-javaagent:jolokia.jar=password=hunter2"));
    expect(texts.join()).toContain("jolokia.jar");
    expect(texts.join()).not.toContain("hunter2");
  });

  it("find the JMX port and the provider of a running Apache server", async () => {
    const answers: Record<string, object> = {
      system_properties: {
        "com.sun.management.jmxremote.port": "9999",
        "zookeeper.authProvider.1": "a.Ldap",
      },
      configuration: {},
      monitor: { version: "3.9.4-abc", server_state: "follower" },
    };
    const details = await readDetails({
      name: "zk1:2181",
      address: "zk1:2181",
      serverId: 1,
      word: async (word) =>
        word === "srvr"
          ? "Zookeeper version: 3.9.4-abc\nMode: follower\n"
          : Promise.reject(new Error("closed")),
      command: async (name) =>
        answers[name]
          ? JSON.stringify({ ...answers[name], error: null })
          : Promise.reject(new Error("unknown")),
    });
    const observed = [{ ...details, before: details, seconds: 1 }];
    const { blockers } = makePlan({
      settings: [],
      states: new ModelEnsemble().states(),
      observed,
      files: [],
      templates: TEMPLATES,
    });
    expect(blockers.join()).toMatch(/\[java-class\].*\[jmx-port\]/);
  });
});

it.each([
  ['export A="x $B"; C=1', "x b"],
  ["A='$B # text' # A=comment", "$B # text"],
  ['A="x \\\n y"\r\nA+=" ${B}"\r\n', "x  y b"],
  ['if true; then\n  A="${UNSET:-fallback}"\nfi', "fallback"],
  ["A=$(touch never)/x", `${UNKNOWN}/x`],
])("reads the assignments in %j", (text, value) => {
  expect(applyAssignments(text, { B: "b" }).A).toBe(value);
});

it("accepts certificates with one usage in separate stores, and the names of former differences", async () => {
  const servers = buildCa("Servers");
  const dialers = buildCa("Dialers");
  const files = {
    ...quorumTls(
      [],
      `${members("zk")}ssl.quorum.client.keyStore.location=DIR/client.pem\nssl.quorum.server.trustStore.location=DIR/dialers.pem`,
    ),
    "key.pem": build("zk1", { issuer: servers, host: "zk1", extensions: [EXTENSIONS.serverAuth] }).store,
    "trust.pem": servers.pem,
    "client.pem": build("zk1", { issuer: dialers, host: "zk1" }).store,
    "dialers.pem": dialers.pem,
  };
  const { codes, texts } = await verdicts(files);
  expect(codes, texts.join()).toEqual([0, 0, 0]);
  expect((await verdicts({ ...files, "dialers.pem": servers.pem })).texts[0]).toContain("rejects a peer");
});

it("examines the quorum's stores although those of the clients are on another machine", async () => {
  const cfg = `${members("zk")}secureClientPort=2281\nssl.keyStore.location=DIR/absent.pem`;
  const found = findDifferences(await setupIn(write(quorumTls(["192.0.2.1"], cfg))));
  expect(found.map(({ id }) => id)).toContain("certificate-without-name");
});

it("finds nothing in a certificate with both a name and an address", async () => {
  for (const host of ["zk", "192.0.2."])
    expect(findDifferences(await setupIn(write(quorumTls(["192.0.2.1", "zk1"], members(host)))))).toEqual([]);
});

describe("the impact depends on the rest of the set-up:", () => {
  const withTls = (cfg: string, hosts = ["192.0.2.1"]) => quorumTls(hosts, members("zk") + cfg);
  const learner = (cfg: string) => ({
    ...jaas("", cfg),
    "jaas.conf": "QuorumLearner { com.example.Login required; };",
  });

  it.each<[string, Impact[], Files]>([
    ["jmx-port", ["breaks"], { "java.env": "JMXPORT=9999\nJMXDISABLE=false" }],
    ["jmx-port", ["breaks"], flags("-Dcom.sun.management.jmxremote.port=$(cat port)")],
    ["jmx-exporter", ["breaks"], flags("-javaagent:$(pwd)/Jolokia.jar")],
    ["jvm-lookups", ["breaks", "breaks"], flags("-Djdk.net.hosts.file=/a -Djava.security.krb5.kdc=b")],
    ["java-class", [], { cfg: "audit.impl.class=\nauthProvider.1=SASLAuthenticationProvider" }],
    ["java-provider", [], { ...flags("-Dzookeeper.ssl.authProvider=own"), cfg: "ssl.authProvider=x509" }],
    [
      "login-module",
      ["note"],
      jaas('com.example.Login required; DigestLoginModule required username="a" password="b"'),
    ],
    ["login-module", ["note"], jaas('com.example.Login required user_a="b"')],
    ["login-module", ["note"], jaas(`com.example.Login required; ${KERBEROS}`)],
    ["login-module", ["breaks"], learner("quorum.auth.enableSasl=true")],
    ["login-module", [], learner("")],
    [
      "quorum-login-missing",
      [],
      jaas(KERBEROS, "quorum.auth.enableSasl=true\nquorum.auth.server.saslLoginContext=Server"),
    ],
    ["quorum-login-optional", [], { cfg: "quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=TRUE" }],
    ["jaas-url", [], flags("-Djava.security.auth.login.config==file:/jaas.conf")],
    ["jaas-url", [], flags("-Djava.security.auth.login.config=C:/jaas.conf")],
    ["fips-mode", ["note"], jaas(KERBEROS, "fips-mode=true")],
    ["small-buffer", [], flags("-Djute.maxbuffer=0xfffff")],
    ["small-buffer", ["note"], flags("-Djute.maxbuffer=0xffffe")],
    ["admin-server-off", [], { cfg: "admin.enableServer=false\nadmin.restore.enabled=true" }],
    ["admin-callers", [], { cfg: BACKUP_JOB.replace("true", "FALSE") }],
    ["admin-callers", ["note"], { cfg: `${BACKUP_JOB}X509AuthenticationProvider.superUser=CN=a` }],
    ["admin-callers", ["note"], { cfg: `${BACKUP_JOB}DigestAuthenticationProvider.superDigest=a:b` }],
    ["admin-callers", ["breaks"], { cfg: "admin.restore.enabled=true\nsuperUser.ops=ops" }],
    [
      "admin-callers",
      ["breaks"],
      jaas('DigestLoginModule required user_super="a"', "admin.restore.enabled=true"),
    ],
    ["admin-restore", [], { cfg: BACKUP_JOB }],
    [
      "online-revocation",
      [],
      { ...withTls("ssl.quorum.crl=true\nssl.quorum.crl.location=DIR/crl.pem"), "crl.pem": "" },
    ],
    ["online-revocation", [], withTls("ssl.quorum.crl=true\nssl.quorum.trustStore.location=DIR/absent.pem")],
    ["certificate-without-name", [], withTls("", ["192.0.2.1", "zk1"])],
    ["certificate-without-name", [], withTls("ssl.quorum.allowReverseDnsLookup=true")],
    ["certificate-without-name", [], withTls("ssl.quorum.hostnameVerification=false")],
    ["certificate-without-name", [], withTls("server.1=192.0.2.1:2888:3888")],
    ["certificate-without-name", [], withTls("sslQuorum=false\nadmin.forceHttps=true")],
    ["certificate-without-name", ["breaks"], withTls("server.1=0.0.0.0:2888:3888")],
    ["certificate-without-address", [], withTls("server.2=192.0.2.2:2888:3888", ["zk1"])],
    ["peer-identity", [], withTls("", ["zk3"])],
  ])("%s is %j (%#)", async (id, impacts, files) => {
    expect(
      findDifferences(await setupIn(write(files)))
        .filter((each) => each.id === id)
        .map(({ impact }) => impact),
    ).toEqual(impacts);
  });
});

it.each<[string, number, Files]>([
  ...[
    "serverPort=8081",
    "serverAddress=127.0.0.1",
    "commandURL=/c",
    "forceHttps=true",
    "portUnification=true",
  ].map((line): [string, number, Files] => ["admin-server-off", 1, { cfg: `admin.${line}` }]),
  ["jvm-options", 1, flags("-agentpath:/profiler.so")],
  ["jvm-options", 0, { "java.env": "ZK_SERVER_HEAP=100\nSERVER_JVMFLAGS=-Xmx100m" }],
  ["ticket-cache", 0, jaas(KERBEROS)],
  ["jaas-url", 1, flags("-Djava.security.auth.login.config==custom:jaas")],
  [
    "peer-identity",
    0,
    {
      ...quorumTls(["zk1"], `${members("zk")}ssl.quorum.client.keyStore.location=DIR/client.pem`),
      "client.pem": ca.issue("other", { hosts: ["other"] }),
    },
  ],
])("%s is reported %i times (%#)", async (wanted, count, files) => {
  expect(findDifferences(await setupIn(write(files))).filter(({ id }) => id === wanted)).toHaveLength(count);
});

it("a copy without its myid has the hosts of its server lines, and is not refused", async () => {
  const setup = await setupIn(write({ cfg: `${members("zk")}server.4=[::1]:1:2\nserver.5=0.0.0.0:1:2` }));
  expect(setup.memberHosts).toEqual(["zk1", "zk2", "zk3", "[::1]"]);
  expect(compatibilityOf(setup).blockers).toEqual([]);
});

it("knows every address of a member", async () => {
  const cfg = `${members("zk")}multiAddress.enabled=true\nserver.4=a:1:2|b:1:2`;
  expect((await setupIn(write({ myid: "1", cfg }))).memberHosts).toEqual(["zk1", "zk2", "zk3", "a", "b"]);
});

it.each(["key.pem", "trust.pem"])("judges the TLS settings of a copy that lacks %s", async (name) => {
  const { [name]: _, ...files } = quorumTls(["zk1"], `${members("zk")}ssl.quorum.ocsp=true`);
  const setup = await setupIn(write(files));
  expect(setup.gaps).toEqual([expect.stringContaining(`${name}, which is not on this machine`)]);
  expect(compatibilityOf(setup).blockers).toEqual([expect.stringContaining("[online-revocation]")]);
});

it("a failed environment file blocks a migration, and a notice does not", async () => {
  const environment = { variables: {}, gaps: [], failures: ["java.env has failed."] };
  const setup = await readSetup(write({}), { variables: {}, nowMs: 0, environment });
  expect(
    compatibilityOf({ ...setup, notices: [{ level: "warn", key: undefined, message: "Corrected." }] }),
  ).toEqual({
    blockers: ["java.env has failed. [ignored-flags]"],
    notes: expect.arrayContaining(["Corrected."]),
  });
});

it("scripts may still accept former differences", () => {
  expect(acceptError(DIFFERENCE_IDS)).toBeUndefined();
  expect(acceptError(["jmx-port", "jmx"])).toContain('"jmx"');
});

it.each([
  ["refused", "warning"],
  ["breaks", "warning"],
  ["note", "advice"],
] as const)("the doctor reports the impact %s as %s", (impact, level) => {
  expect(runChecks(MIGRATION_CHECKS, [{ id: "a", impact, text: "Text." }])).toMatchObject([
    { level, problems: ["Text."] },
  ]);
});

it("notes a family of settings only once", async () => {
  const setup = await setupIn(write({ cfg: "superUser.1=a\nsuperUser.2=b" }));
  expect(whenSet("id", /^superUser/).find(setup)).toEqual([{ impact: "note", text: "superUser.1=a" }]);
});
