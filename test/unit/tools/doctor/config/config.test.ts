import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { loadConfig } from "../../../../../src/config/load.ts";
import { DAY_MS } from "../../../../../src/monitor/health/units.ts";
import { CATALOGUE } from "../../../../../src/tools/doctor/catalogue.ts";
import { examineConfig } from "../../../../../src/tools/doctor/config/examine-config.ts";
import { readCertificates } from "../../../../../src/tools/doctor/config/read-certificates.ts";
import { SERVER_ADDRESSES } from "../../../../../src/transport/sockets/address-cache.ts";
import { range } from "../../../../support/data/storage.ts";
import { directories, expectedBy, idsOf, machineWith, untested } from "../../../../support/doctor/helpers.ts";
import { expectFormattedValues } from "../../../../support/formatted-values.ts";
import { SAVED } from "../../../../support/repository/saved-text.ts";
import {
  type Built,
  build,
  buildCa,
  EXPIRED,
  EXTENSIONS,
} from "../../../../support/security/certificate-builder.ts";
import { TestCa, validDays } from "../../../../support/security/test-ca.ts";

type Entries = Record<string, string | number | boolean | undefined>;

// The trial start resolves the host of its server line, for which a real resolver can take seconds.
beforeEach(() => {
  const resolve = vi.spyOn(SERVER_ADDRESSES, "resolve").mockResolvedValue(["192.0.2.1"]);
  return () => resolve.mockRestore();
});

const newDirectory = directories();
const ca = new TestCa();
const line = (host: string, port = 2888): string => `${host}:${port}:${port + 1000}`;
const voters = (count: number): Entries =>
  Object.fromEntries(range(1, count).map((id) => [`server.${id}`, line(`zk${id}`)]));
const NO_SERVERS = { "server.1": undefined, "server.2": undefined, "server.3": undefined };
const textOf = (entries: Entries): string =>
  Object.entries(entries)
    .map(([key, value]) => (value === undefined ? "" : `${key}=${value}\n`))
    .join("");

/** The files of a healthy member, to which a test adds one fault. */
class ConfigFixture {
  readonly directory = newDirectory();
  readonly myid = this.write("myid", "1");
  readonly machine = machineWith();
  mode = 0o600;
  encode = (text: string): string | Buffer => text;

  write(name: string, content: string | Buffer, mode = 0o600): string {
    const path = join(this.directory, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    chmodSync(path, mode);
    return path;
  }

  tls(content: Parameters<TestCa["issue"]>[1] = {}, issuer = ca, prefix = "ssl.quorum"): Entries {
    return {
      sslQuorum: prefix === "ssl.quorum",
      [`${prefix}.keyStore.location`]: this.write(
        "key.pem",
        issuer.issue("zk1", { hosts: ["zk1"], ...validDays(-1, 90), ...content }),
      ),
      [`${prefix}.trustStore.location`]: this.write("trust.pem", ca.pem),
    };
  }

  tlsWith(own: Built, trusted: Built): Entries {
    return {
      sslQuorum: true,
      "ssl.quorum.keyStore.location": this.write("key.pem", own.store),
      "ssl.quorum.trustStore.location": this.write("trust.pem", trusted.pem),
    };
  }

  dynamic(text = textOf(voters(3))): Entries {
    return {
      ...NO_SERVERS,
      reconfigEnabled: true,
      dynamicConfigFile: this.write("zoo.cfg.dynamic.100000000", text),
    };
  }

  examine(entries: Entries = {}, flags: string[] = []) {
    const healthy = {
      tickTime: 2000,
      initLimit: 10,
      syncLimit: 5,
      clientPort: 2181,
      "autopurge.purgeInterval": 1,
    };
    const text = textOf({ ...healthy, dataDir: this.directory, ...voters(3), ...entries });
    return examineConfig(
      this.write("zoo.cfg", this.encode(text), this.mode),
      { flags, withData: false },
      this.machine,
    );
  }
}

const FAULTS: Record<string, Entries | ((fixture: ConfigFixture) => Entries | undefined)> = {
  "myid-missing": (fixture) => void rmSync(fixture.myid),
  "myid-invalid": (fixture) => void fixture.write("myid", "{{ id }}"),
  "myid-not-listed": (fixture) => void fixture.write("myid", "7"),
  "port-conflict": { clientPort: 2888 },
  "dynamic-file-missing": (fixture) => ({
    ...NO_SERVERS,
    dynamicConfigFile: join(fixture.directory, "gone"),
  }),
  "files-misplaced": (fixture) => {
    fixture.write("version-2/log.1", "");
    return { dataLogDir: join(fixture.write("logs/version-2/log.9", ""), "../..") };
  },
  "config-refused": { tickTime: "2s" },
  "dynamic-file-empty option-inactive": (fixture) => fixture.dynamic(""),
  "servers-share-address quorum-on-one-host": { "server.3": line("zk2") },
  "single-server-line": { ...NO_SERVERS, ...voters(1) },
  "peer-type-mismatch": { peerType: "observer" },
  "key-misspelled": { maxClientCnxn: 100 },
  "key-unknown": { "our.own.plugin": "on" },
  "option-inactive": { "admin.serverPort": 8081 },
  "key-repeated": { " tickTime": 3000 },
  "comment-in-value": (fixture) => ({ dataLogDir: `${fixture.directory}/logs # the fast disk` }),
  "path-relative": { dataLogDir: "txn-logs" },
  "path-misread": { dataLogDir: "$HOME/logs" },
  "auth-provider-unknown": { "authProvider.1": "com.example.LdapProvider" },
  "sasl-without-users": { "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider" },
  "login-not-required": { requireClientAuthScheme: "sasl" },
  "value-not-applied": { "autopurge.snapRetainCount": 1 },
  "config-encoding": (fixture) => void (fixture.encode = (text) => `\ufeff${text}`),
  "data-in-tmp": { dataLogDir: "/tmp/menagerie-doctor-never-made" },
  "purge-off": { "autopurge.purgeInterval": undefined },
  "own-host-loopback": { "server.1": line("debian") },
  "host-unresolved": { "server.3": line("zk3.invalid") },
  "dynamic-file-outdated": (fixture) => {
    fixture.write("zoo.cfg.dynamic.200000005", textOf(voters(5)));
    return fixture.dynamic();
  },
  "reconfig-unfinished": (fixture) => {
    fixture.write("zoo.cfg.dynamic.next", textOf({ ...voters(5), version: 200000005 }));
    return fixture.dynamic();
  },
  "oracle-missing": (fixture) => ({ "server.3": undefined, oraclePath: join(fixture.directory, "oracle") }),
  "config-writable": (fixture) => void (fixture.mode = 0o666),
  "secrets-readable": (fixture) => {
    fixture.mode = 0o644;
    return { "DigestAuthenticationProvider.superDigest": "root:wCq26OHV37wIZ8dn+ub6CQ8WIRg=" };
  },
  "super-digest-malformed": { "DigestAuthenticationProvider.superDigest": "root:hunter2" },
  "quorum-unauthenticated": { sslQuorum: false },
  "certificate-expired": (fixture) => fixture.tls(validDays(-9, -1)),
  "certificate-expiring": (fixture) => fixture.tls(validDays(-90, 5)),
  "certificate-not-yet-valid": (fixture) => fixture.tls(validDays(2, 90)),
  "authority-expiring": (fixture) => {
    fixture.machine.nowMs = () => Date.now() + 340 * DAY_MS;
    return fixture.tls(validDays(-1, 400));
  },
  "certificate-untrusted": (fixture) => fixture.tls({}, new TestCa("Other")),
  "certificate-wrong-host": (fixture) => fixture.tls({ hosts: ["zk2"] }),
  "certificate-wrong-usage": (fixture) => fixture.tls({ use: "client" }),
  "certificate-weak": (fixture) => {
    const issuer = buildCa("Root");
    return fixture.tlsWith(build("zk1", { issuer, host: "zk1", hash: "sha1" }), issuer);
  },
  "authority-constrained authority-expiring": (fixture) => {
    const issuer = buildCa("Root", { days: EXPIRED, extensions: [EXTENSIONS.onlyExampleNames] });
    return fixture.tlsWith(build("zk1", { issuer, host: "zk1" }), issuer);
  },
  "force-sync-off": { forceSync: "no" },
  "digest-off": { "digest.enabled": false },
  "empty-snapshot-trusted": { "snapshot.trust.empty": true },
  "tick-too-short sync-limit-short session-timeout-capped": { tickTime: 2 },
  "sync-limit-short": { tickTime: 200, syncLimit: 2 },
  "sync-limit-long": { initLimit: 20000, syncLimit: 10000 },
  "init-limit-below-sync-limit": { initLimit: 5, syncLimit: 10 },
  "session-timeout-below-tick": { minSessionTimeout: 500 },
  "session-timeout-capped": { minSessionTimeout: 2000, maxSessionTimeout: 3000 },
  "session-timeout-forced-long": { minSessionTimeout: 600000, maxSessionTimeout: 600000 },
  "max-buffer-small": { "jute.maxbuffer": 4096 },
  "max-buffer-large": { "jute.maxbuffer": 100_000_000 },
  "snapshots-too-frequent": { snapCount: 10 },
  "snapshots-too-rare": { snapCount: 1e9 },
  "preallocation-huge": { preAllocSize: 4194304 },
  "purge-too-rare value-not-applied": { "autopurge.purgeInterval": 3600 },
  "flush-delay-long": { flushDelay: 1000 },
  "snapshot-sync-forced": { forceSnapshotSync: true },
  "local-sessions-not-upgraded": { localSessionsEnabled: true },
  "connections-unlimited": { maxClientCnxns: 0 },
  "acls-skipped": { skipACL: "yes" },
  "costly-words-open": { "4lw.commands.whitelist": "*" },
  "whitelist-malformed": { "4lw.commands.whitelist": "ruok mntr" },
  "forwarded-address-trusted option-inactive": { "IPAuthenticationProvider.usexforwardedfor": true },
  "quorum-sasl-optional sasl-without-users": { "quorum.auth.enableSasl": true },
  "quorum-tls-optional": (fixture) => ({ ...fixture.tls(), portUnification: true }),
  "quorum-peers-unverified": (fixture) => ({ ...fixture.tls(), "ssl.quorum.hostnameVerification": false }),
  "tls-protocol-obsolete": (fixture) => ({
    ...fixture.tls(),
    "ssl.quorum.enabledProtocols": "TLSv1.1,TLSv1.2",
  }),
  "plain-port-beside-tls": (fixture) => ({ ...fixture.tls({}, ca, "ssl"), secureClientPort: 2281 }),
  "two-voters": { "server.3": undefined },
  "even-voters": voters(4),
  "many-voters": voters(9),
  "voter-indispensable": { "group.1": "1:2:3", "weight.1": 3 },
  "quorum-on-one-host": { "server.3": line("zk2", 2889) },
  "member-on-loopback": { "server.1": line("localhost") },
  "peer-on-wildcard": { "server.2": line("0.0.0.0") },
  "server-id-too-large": { "server.3": undefined, "server.1003": line("zk3") },
};

describe("the doctor on a zoo.cfg", () => {
  it.each(Object.entries(FAULTS))("reports %s", async (title, fault) => {
    const fixture = new ConfigFixture();
    const examination = await fixture.examine(typeof fault === "function" ? fault(fixture) : fault);
    const unavoidable = ["data-in-tmp", "quorum-unauthenticated"].filter((id) => id !== title);
    expect(idsOf(examination, ...unavoidable)).toEqual(expectedBy(title));
    expectFormattedValues(examination);
    expect(JSON.stringify(examination)).not.toMatch(/hunter2|wCq26/);
  });

  it("only warns of an expired certificate with one usage that is itself in the trust store", async () => {
    const fixture = new ConfigFixture();
    const own = build("zk1", { host: "zk1", days: EXPIRED, extensions: [EXTENSIONS.serverAuth] });
    expect(idsOf(await fixture.examine(fixture.tlsWith(own, own)), "data-in-tmp")).toEqual([
      "authority-expiring",
    ]);
  });

  it("has a fault for every check", () => {
    expect(untested(Object.values(CATALOGUE).slice(0, 6), FAULTS)).toEqual([]);
  });

  it("reports nothing, not even advice, for a well-configured member or a single server outside /tmp", async () => {
    const fixture = new ConfigFixture();
    const member = { ...fixture.tls(), "server.1": line("0.0.0.0"), "server.4": `${line("zk4")}:observer` };
    expect(idsOf(await fixture.examine(member, ["-Xmx1g"]), "data-in-tmp")).toEqual([]);
    expect(idsOf(await fixture.examine({ ...NO_SERVERS, dataDir: "/tmpfiles/zookeeper" }))).toEqual([]);
  });

  it("applies -D flags", async () => {
    expect(idsOf(await new ConfigFixture().examine({}, ["-Dzookeeper.skipACL=yes"]))).toContain(
      "acls-skipped",
    );
  });

  it.each(Object.entries(SAVED))("reads a file that is saved as: %s", async (_, encode) => {
    const examination = await Object.assign(new ConfigFixture(), { encode }).examine({ forceSync: "no" });
    expect(idsOf(examination, "data-in-tmp", "quorum-unauthenticated", "config-encoding")).toEqual([
      "force-sync-off",
    ]);
  });
});

it("accepts a certificate whose intermediate CA is in the key store", async () => {
  const fixture = new ConfigFixture();
  const root = buildCa("Root");
  const issuer = buildCa("Intermediate", { issuer: root });
  const own = build("zk1", { issuer, host: "zk1" });
  const entries = fixture.tlsWith({ ...own, store: own.store + issuer.pem }, root);
  expect(idsOf(await fixture.examine(entries))).not.toContain("certificate-untrusted");
});

it("ignores the dynamic files that earlier reconfigs have left", async () => {
  const fixture = new ConfigFixture();
  fixture.write("zoo.cfg.dynamic.ff", textOf(voters(5)));
  fixture.write("zoo.cfg.dynamic.next", textOf({ ...voters(5), version: "ff" }));
  expect(idsOf(await fixture.examine(fixture.dynamic()), "data-in-tmp", "quorum-unauthenticated")).toEqual(
    [],
  );
});

it.each<[string, boolean, Entries]>([
  ["data-in-tmp", true, { dataLogDir: "/var/tmp/zookeeper-logs" }],
  ["data-in-tmp", false, { dataLogDir: "/srv/tmp/logs" }],
  ["secrets-readable", false, { "ssl.keyStore.password": "" }],
  ["secrets-readable", true, { "ssl.keyStore.password": "x" }],
])("reports %s (%s) for a public file with %j", async (id, isReported, entries) => {
  const fixture = Object.assign(new ConfigFixture(), { mode: 0o644 });
  expect(
    idsOf(await fixture.examine({ ...NO_SERVERS, dataDir: "/tmpfiles/zookeeper", ...entries })).includes(id),
  ).toBe(isReported);
});

it.each(["ssl", "ssl.quorum", "ssl.quorum.client"])(
  "reports a public key store or password of %s",
  async (prefix) => {
    for (const suffix of ["location", "passwordPath"]) {
      const fixture = new ConfigFixture();
      expect(
        idsOf(
          await fixture.examine({
            [`${prefix}.keyStore.${suffix}`]: fixture.write("secret.pem", "x", 0o604),
          }),
        ),
      ).toContain("secrets-readable");
    }
  },
);

it.each([true, false])("examines the clients' key store only if a port uses it (%s)", async (isUnified) => {
  const fixture = new ConfigFixture();
  const entries = { ...fixture.tls(validDays(...EXPIRED), ca, "ssl"), "client.portUnification": isUnified };
  expect(idsOf(await fixture.examine(entries)).includes("certificate-expired")).toBe(isUnified);
});

it.each<Entries>([
  { "ssl.quorum.allowReverseDnsLookup": true },
  { "ssl.quorum.hostnameVerification": false },
])("accepts a certificate for another name with %j", async (entries) => {
  const fixture = new ConfigFixture();
  expect(idsOf(await fixture.examine({ ...fixture.tls({ hosts: ["other"] }), ...entries }))).not.toContain(
    "certificate-wrong-host",
  );
});

it("accepts an expired CA beside its renewal, even with constraints", async () => {
  const fixture = new ConfigFixture();
  const extensions = [EXTENSIONS.onlyExampleNames];
  const old = buildCa("Root", { days: EXPIRED, extensions });
  const renewed = buildCa("Root", { keyOf: old, extensions });
  const entries = fixture.tlsWith(build("zk1", { issuer: old, host: "zk1.example.test" }), {
    ...old,
    pem: old.pem + renewed.pem,
  });
  const idsWith = async (isAllowed: boolean) =>
    idsOf(await fixture.examine({ ...entries, "ssl.quorum.allowWeakCertificates": isAllowed })).filter((id) =>
      id.startsWith("authority"),
    );
  expect([await idsWith(false), await idsWith(true)]).toEqual([[], ["authority-constrained"]]);
});

it("reports a key that is too small even for allowWeakCertificates", async () => {
  const fixture = new ConfigFixture();
  const issuer = buildCa("Root");
  const entries = fixture.tlsWith(build("zk1", { issuer, host: "zk1", rsaBits: 512 }), issuer);
  expect(idsOf(await fixture.examine({ ...entries, "ssl.quorum.allowWeakCertificates": true }))).toContain(
    "certificate-weak",
  );
});

it("lets the group read and write a file with secrets", async () => {
  const fixture = new ConfigFixture();
  const entries = { "ssl.keyStore.password": "secret" };
  const before = await fixture.examine(entries);
  fixture.mode = 0o660;
  expect(await fixture.examine(entries)).toEqual(before);
});

it("resolves every address of a member", async () => {
  expect(
    idsOf(
      await new ConfigFixture().examine({
        "multiAddress.enabled": true,
        "server.3": `${line("zk3")}|${line("zk3.invalid")}`,
      }),
    ),
  ).toContain("host-unresolved");
});

it("accepts two voters with an oracle", async () => {
  const fixture = new ConfigFixture();
  expect(
    idsOf(await fixture.examine({ "server.3": undefined, oraclePath: fixture.write("oracle", "1") })),
  ).toEqual(idsOf(await fixture.examine()));
});

it("counts SASL as authentication between members", async () => {
  const result = await new ConfigFixture().examine({ "quorum.auth.enableSasl": true });
  expect(result.gaps).toEqual([]);
  expect(idsOf(result)).not.toContain("quorum-unauthenticated");
});

it("says that a new server has no data to examine", async () => {
  const fixture = new ConfigFixture();
  await fixture.examine({ "admin.initialAdministrator": "CN=admin" });
  expect(
    await examineConfig(join(fixture.directory, "zoo.cfg"), { flags: [], withData: true }, fixture.machine),
  ).toMatchObject({ isNew: true, gaps: [expect.stringContaining("would start empty")] });
});

it("does not limit a single quorum key store to one direction", async () => {
  const fixture = new ConfigFixture();
  await fixture.examine(fixture.tls());
  const stores = await readCertificates(loadConfig(join(fixture.directory, "zoo.cfg"), []), Date.now());
  expect(stores.map(({ usage, hosts }) => [usage, hosts])).toEqual([[undefined, ["zk1"]]]);
});
