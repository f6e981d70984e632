import { createPrivateKey, randomBytes, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { describe, expect, it, vi } from "vitest";
import { status } from "../../../src/cli/commands/servers/status.ts";
import { parseCall, scriptEnvironment } from "../../../src/cli/installation/script-environment.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { connect, Perms } from "../../../src/client/index.ts";
import { obstacleToThreads } from "../../../src/transport/io-threads/thread-support.ts";
import { writeJks } from "../../../src/transport/tls/stores/jks.ts";
import { collect } from "../../support/clients/action-world.ts";
import { firstFailure, secureServer, testCa, tlsAs } from "../../support/security/secure-server.ts";
import { badKeyStores, TestCa } from "../../support/security/test-ca.ts";
import { until } from "../../support/until.ts";

const alicePem = testCa.issue("alice");
const alice = tlsAs(alicePem);
const bob = tlsAs(testCa.issue("bob", { hosts: ["billing.apps.test"] }));
const only = (id: string) => [{ perms: Perms.all, id: { scheme: "x509", id } }];

describe("the secure port", () => {
  it("serves large and many requests, and stops while a client is connected", async () => {
    const { server, secure } = await secureServer();
    await using zk = await connect(secure, { tls: alice });
    const data = Buffer.alloc(500_000, "xyz");
    await zk.create("/large", { data });
    const reads = await Promise.all(Array.from({ length: 20 }, () => zk.get("/large")));
    expect(reads.every((read) => data.equals(read.data!))).toBe(true);
    await Promise.all(Array.from({ length: 500 }, (_, at) => zk.create(`/n${at}`)));
    expect((await zk.children("/")).children).toHaveLength(502);
    await server.close();
  });

  it("keeps every byte of pipelined writes while reading is repeatedly paused", async () => {
    const { secure } = await secureServer({ globalOutstandingLimit: "5" });
    const write = async (name: string) => {
      await using zk = await connect(secure, { tls: alice });
      const values = Array.from({ length: 150 }, (_, at) => randomBytes(1 + ((at * at) % 20_000)));
      await Promise.all(values.map((data, at) => zk.create(`/${name}${at}`, { data })));
      const read = await Promise.all(values.map((_, at) => zk.get(`/${name}${at}`)));
      return values.every((data, at) => data.equals(read[at]!.data!));
    };
    expect(await Promise.all([write("a"), write("b")])).toEqual([true, true]);
  });

  it("gives ACLs the subject, an alternative name or the super user", async () => {
    const { secure } = await secureServer({
      "X509AuthenticationProvider.superUser": "CN=root",
      "ssl.x509.clientCertIdType": "SAN",
      "ssl.x509.clientCertIdSanMatchType": "2",
      "ssl.x509.clientCertIdSanMatchRegex": "apps[.]test$",
      "ssl.x509.clientCertIdSanExtractRegex": "^([a-z]+)[.]",
      "ssl.x509.clientCertIdSanExtractMatcherGroupIndex": "1",
    });
    await using asAlice = await connect(secure, { tls: alice });
    await using asBob = await connect(secure, { tls: bob });
    await using asRoot = await connect(secure, { tls: tlsAs(testCa.issue("root")) });
    await asAlice.create("/hers", { acl: only("CN=alice") });
    await asAlice.create("/his", { acl: only("billing") });
    await Promise.all([asAlice.get("/hers"), asBob.get("/his"), asRoot.get("/hers")]);
    await expect(asBob.get("/hers")).rejects.toMatchObject({ code: "NOAUTH" });
    await expect(asAlice.get("/his")).rejects.toMatchObject({ code: "NOAUTH" });
  });

  it("names the super user once in the history", async () => {
    const { secure } = await secureServer({
      "X509AuthenticationProvider.superUser": "CN=root",
      "history.recordClients": "true",
    });
    await using asRoot = await connect(secure, { tls: tlsAs(testCa.issue("root")) });
    await asRoot.create("/a");
    const [change] = await collect(sendHistoryQuery(asRoot, { queryType: "changes", path: "/a" }));
    expect(change).toMatchObject({ users: ["CN=root"] });
  });

  it("rejects handshakes beyond the limit, and counts them but not port probes", async () => {
    const { server, secure, expectMetric, expectLine } = await secureServer({
      "netty.server.outstandingHandshake.limit": "1",
    });
    const open = () => connectTcp(server.secureClientPort!, "127.0.0.1").resume();
    await once(open().end(), "close");
    const slow = open();
    slow.write("\x16\x03\x01");
    await expectMetric("outstanding_tls_handshake", 1);
    await once(open().end("\x16\x03\x01"), "close");
    await expectMetric("tls_handshake_exceeded", 1);
    await expectLine(/too many handshakes at once/);
    slow.destroy();
    await expectMetric("outstanding_tls_handshake", 0);
    await (await connect(secure, { tls: alice })).close();
    await expectMetric("unsuccessful_handshake", 1);
    await expectMetric("outstanding_tls_handshake", 0);
  });

  it("drops handshakes early while the server is not serving", async () => {
    const { server, secure, sendCommand } = await secureServer({
      "netty.server.earlyDropSecureConnectionHandshakes": "true",
    });
    const isServing = vi.spyOn(server.view, "isServing").mockReturnValue(false);
    expect(await firstFailure(secure, alice)).toContain("during the handshake");
    isServing.mockRestore();
    expect(await sendCommand("mntr")).toMatch(/cnxn_closed_without_zk_server_running\t[1-9]/);
    await (await connect(secure, { tls: alice })).close();
  });

  it("reloads a revocation list without a restart, and closes only the revoked connections", async () => {
    const files = { "ssl.crl.location": testCa.revocationList([]) };
    const { secure, write, expectLine } = await secureServer({ "client.certReload": "true" }, files);
    await using revoked = await connect(secure, { tls: alice, failover: "reconnect" });
    await using other = await connect(secure, {
      tls: tlsAs(testCa.issue("bob", { use: "client" })),
      failover: "reconnect",
    });
    const states: string[] = [];
    other.on("state", (state) => states.push(state));
    write("ssl.crl.location", testCa.revocationList([alicePem]));
    await expectLine(/reloaded the files of ssl/);
    expect(await firstFailure(secure, alice)).toContain("has been revoked");
    await until("the revoked connection is closed", () => revoked.state !== "connected", 30_000);
    await other.get("/");
    expect(states).toEqual([]);
  });

  it("keeps a connection whose serial number another CA of the same name has revoked", async () => {
    const files = { "ssl.crl.location": testCa.revocationList([]) };
    const { secure, write, lines, expectLine } = await secureServer({ "client.certReload": "true" }, files);
    await using zk = await connect(secure, { tls: alice, failover: "reconnect" });
    write("ssl.crl.location", testCa.revocationList([]) + new TestCa().revocationList([alicePem]));
    await expectLine(/reloaded the files of ssl/);
    expect(lines.join("\n")).not.toContain("revoked certificate");
    await zk.get("/");
  });

  it("answers zkServer.sh status, with the server's stores or those of CLIENT_JVMFLAGS", async () => {
    const { server, paths, write } = await secureServer();
    const entries = {
      secureClientPort: server.secureClientPort,
      secureClientPortAddress: "127.0.0.1",
      ...paths,
    };
    const text = Object.entries(entries).map((entry) => entry.join("=").replaceAll("\\", "/"));
    const call = parseCall(["status", write("zoo", text.join("\n"))]);
    const run = async (variables = {}) => {
      const environment = scriptEnvironment(call, variables);
      const messages: string[] = [];
      const print = (line: string) => void messages.push(line);
      return `${await status({ environment, output: { out: print, err: print } })} ${messages.join("")}`;
    };
    expect(await run()).toMatch(/^0 .*Client SSL: true.\nMode: standalone\n$/s);
    const CLIENT_JVMFLAGS = `-Dzookeeper.ssl.trustStore.location=${paths["ssl.trustStore.location"]}`;
    expect(await run({ CLIENT_JVMFLAGS })).toMatch(/^1 .*it requires a certificate/s);
  });
});

it("a server with ioThreads serves on every Node.js, and says whether it uses them", async () => {
  const { secure, expectLine, expectMetric } = await secureServer({ ioThreads: "2" });
  const isSupported = obstacleToThreads() === undefined;
  await expectLine(isSupported ? /served on I\/O threads/ : /uses no I\/O threads: Node.js \S+ cannot/);
  await expectMetric("io_threads", isSupported ? 2 : 0);
  await using zk = await connect(secure, { tls: alice });
  await zk.get("/");
});

it("a unified port serves both kinds, and cons, stat and the audit log distinguish them", async () => {
  const settings = { "client.portUnification": "true", "audit.enable": "true", "ssl.clientAuth": "want" };
  const { plain, sendCommand, expectLine } = await secureServer(settings);
  await using open = await connect(plain);
  await using named = await connect(plain, { tls: { ...alice, cipherSuites: ["TLS_AES_128_GCM_SHA256"] } });
  await using anonymous = await connect(plain, { tls: { ...tlsAs(), maxVersion: "TLSv1.2" } });
  await Promise.all([open.create("/open"), named.create("/named"), anonymous.create("/anonymous")]);
  for (const answer of [await sendCommand("cons"), await sendCommand("stat")]) {
    expect(answer).toMatch(/\) tls=TLSv1.3 cipher=TLS_AES_128_GCM_SHA256 x509="CN=alice"$/m);
    expect(answer).toMatch(/\) tls=TLSv1.2 cipher=\w+$/m);
    expect(answer.match(/ tls=/g)).toHaveLength(2);
  }
  await expectLine(/znode=\/open\t.*result=success$/m);
  await expectLine(/user=.*CN=alice.*znode=\/named\t.*result=success\ttls=true$/m);
  await expectLine(
    /^open ports: client 127.0.0.1:\d+ \(this machine, plain or TLS, no authentication\); secure/m,
  );
});

describe("each side reports in one line why the connection failed", () => {
  const bad = badKeyStores(testCa);
  const crl = testCa.revocationList([bad.revoked.pem]);

  it.each(Object.entries(bad))("the client's certificate: %s", async (_, { pem, message }) => {
    const { secure, lines, expectLine } = await secureServer(
      { "ssl.clientHostnameVerification": "true" },
      { "ssl.crl.location": crl },
    );
    for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
      lines.length = 0;
      expect(await firstFailure(secure, { ...tlsAs(pem), maxVersion })).toMatch(
        new RegExp(`^.*it refused our certificate, which .*${message}.*$`),
      );
      await expectLine(new RegExp(`^refused a TLS connection: its certificate .*${message}`, "m"));
    }
  });

  it.each(Object.entries(bad))("the server's certificate: %s", async (_, { pem, message }) => {
    const { secure, expectLine } = await secureServer({}, { "ssl.keyStore.location": pem });
    expect(await firstFailure(secure, { ...alice, crl })).toMatch(
      new RegExp(`^.*its certificate .*${message}.*$`),
    );
    await expectLine(
      new RegExp(`^a TLS client cannot connect: it refused our certificate, which .*${message}`, "m"),
    );
  });

  it("no certificate, no TLS, and TLS at the plain port", async () => {
    const { secure, plain, expectLine } = await secureServer();
    expect(await firstFailure(secure, tlsAs())).toContain("it requires a certificate");
    await expectLine(/it presented no certificate/);
    expect(await firstFailure(secure)).toContain("speaks TLS on this port");
    await expectLine(/this port accepts only TLS/);
    expect(await firstFailure(plain, alice)).toContain("Is it the secure port?");
    await expectLine(/this port is plain/);
  });

  it("a wrong password", async () => {
    const key = createPrivateKey(alicePem).export({ type: "pkcs8", format: "der" });
    const keyStore = writeJks(
      [{ alias: "a", key, chain: [new X509Certificate(alicePem).raw] }],
      "right-s3cr3t",
      0,
    );
    const wrong = { "ssl.keyStore.password": "wrong-s3cr3t" };
    const files = { "ssl.keyStore.location": keyStore };
    const line = /^.* cannot be used: the password is wrong, or the file is damaged$/;
    await expect(secureServer(wrong, files)).rejects.toThrow(line);
    const { secure } = await secureServer(wrong, {
      ...files,
      "ssl.keyStore.passwordPath": "\ufeffright-s3cr3t\r\n",
    });
    expect(await firstFailure(secure, { ...tlsAs(), keyStore, passphrase: "wrong-s3cr3t" })).toMatch(line);
  });

  it("a provider that only Java could run", async () => {
    await expect(secureServer({ "ssl.authProvider": "custom" })).rejects.toThrow(
      "ssl.authProvider=custom names",
    );
  });
});
