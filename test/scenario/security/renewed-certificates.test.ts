// Running clients and commands take renewed files at their next connection.
import { mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connect, connectLazily, type TlsOptions } from "../../../src/client/index.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { firstFailure, secureServer, testCa } from "../../support/security/secure-server.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { until } from "../../support/until.ts";

async function linkTo(target: string) {
  const link = await startFaultProxy({ target });
  onTestFinished(() => link.close());
  return link;
}

async function clientOf(target: string, tls: TlsOptions) {
  const link = await linkTo(target);
  const warnings: string[] = [];
  const log = { debug() {}, info() {}, warn: (_: object, message: string) => void warnings.push(message) };
  const zk = await connect(link.connectString, { tls, log, failover: "reconnect" });
  onTestFinished(() => zk.close());
  const reconnect = async () => {
    const suspended = zk.when("suspended");
    link.cut();
    await suspended;
    await zk.when("connected");
    return (await zk.whoAmI()).find(({ scheme }) => scheme === "x509")?.user;
  };
  // A busy machine may take longer to read than one connection waits.
  const reconnectsAs = (name: string) => expect.poll(reconnect, { timeout: 60_000 }).toBe(`CN=${name}`);
  const warnsOf = (problem: RegExp) =>
    expect.poll(() => reconnect().then(() => warnings.at(-1)), { timeout: 60_000 }).toMatch(problem);
  return { zk, link, warnings, reconnect, reconnectsAs, warnsOf };
}

test.each(["certFile", "keyStoreFile"])(
  "a renewed %s is used, and an incomplete one is not",
  async (option) => {
    const { secure, write } = await secureServer();
    const file = write("own", testCa.issue("old"));
    const client = await clientOf(secure, { caFile: write("ca", testCa.pem), [option]: file });
    const renewed = testCa.issue("new");
    const cuts = [
      [0, /is empty/],
      [renewed.length - 100, /is incomplete/],
      [renewed.indexOf("-----BEGIN CERT"), /stay in use.*(start line|certificate)/],
    ] as const;
    for (const [length, problem] of cuts) {
      writeFileSync(file, renewed.slice(0, length));
      await client.warnsOf(problem);
      expect(await client.reconnect()).toBe("CN=old");
    }
    expect(client.warnings).toHaveLength(cuts.length);
    writeFileSync(file, renewed);
    await client.reconnectsAs("new");
  },
);

test("a Kubernetes secret's swapped link is followed, and a key is never used with another's certificate", async () => {
  const { secure, write } = await secureServer();
  const volume = dirname(write("unused", ""));
  const publish = (name: string, key: string, cert = key) => {
    mkdirSync(join(volume, name));
    for (const [file, text] of Object.entries({ "tls.key": key, "tls.crt": cert, "ca.crt": testCa.pem }))
      writeFileSync(join(volume, name, file), text);
    symlinkSync(name, join(volume, "..data_tmp"));
    renameSync(join(volume, "..data_tmp"), join(volume, "..data"));
  };
  publish("first", testCa.issue("old"));
  const [keyFile, certFile, caFile] = ["tls.key", "tls.crt", "ca.crt"].map((file) => {
    symlinkSync(join("..data", file), join(volume, file));
    return join(volume, file);
  });
  const client = await clientOf(secure, { keyFile, certFile, caFile });
  publish("mixed", testCa.issue("one"), testCa.issue("other"));
  await client.warnsOf(/belongs to none of the certificates/);
  expect(await client.reconnect()).toBe("CN=old");
  publish("second", testCa.issue("new"));
  await client.reconnectsAs("new");
});

test("replaced CAs and revocation lists apply to the next connection", async () => {
  const next = new TestCa("Next Authority");
  const own = next.issue("server");
  const stores = { "ssl.keyStore.location": own, "ssl.trustStore.location": next.pem };
  const { secure, write } = await secureServer({}, stores);
  const files = (ca: TestCa, revoked: string[] = []) => ({
    certFile: write("own", ca.issue("app")),
    caFile: write("ca", ca.pem),
    crlFile: write("crl", ca.revocationList(revoked)),
  });
  const link = await linkTo(secure);
  await using zk = connectLazily(link.connectString, { tls: files(testCa), backoff: { maxMs: 100 } });
  await until("a rejection", () => zk.connectionFailures[0]?.kind === "tls", 60_000);
  files(next);
  await zk.when("connected");
  files(next, [own]);
  await until(
    "a rejection",
    () => {
      if (zk.state === "connected") link.cut();
      return /revoked/.test(`${zk.connectionFailures[0]}`);
    },
    60_000,
  );
});

test("a function is called for each connection, and one that fails or hangs leaves the last good contents", async () => {
  const { secure } = await secureServer();
  const as = (name: string) => {
    const keyStore = Buffer.from(testCa.issue(name));
    return async () => ({ keyStore });
  };
  let load: () => Promise<TlsOptions> = as("old");
  const client = await clientOf(secure, { ca: testCa.pem, load: () => load() });
  load = as("new");
  await client.reconnectsAs("new");
  load = () => Promise.reject(new Error("the vault is sealed"));
  await client.warnsOf(/sealed/);
  load = () => new Promise(() => {});
  expect(await client.reconnect()).toBe("CN=new");
});

test("a further client with the same options gets the last good contents", async () => {
  const { secure } = await secureServer();
  const answers = [{ keyStore: Buffer.from(testCa.issue("old")) }];
  const tls = { ca: testCa.pem, load: () => answers.pop() ?? Promise.reject(new Error("half written")) };
  await clientOf(secure, tls);
  expect(await (await clientOf(secure, tls)).reconnect()).toBe("CN=old");
});

test("without good contents, the attempt names the file, and never trusts the system's CAs", async () => {
  const { secure, write } = await secureServer();
  expect(await firstFailure(secure, { caFile: write("ca", "") })).toMatch(/ca\.pem is empty/);
  expect(await firstFailure(secure, { caFile: `${write("ca", "")}.missing` })).toMatch(/ENOENT.*missing/);
});

test.each(["flags", "properties"])(
  "export --watch takes a renewed certificate from its %s",
  async (source) => {
    const { secure, plain, write } = await secureServer();
    const link = await linkTo(secure);
    await using zk = await connect(plain);
    await zk.put("/app/colour", "blue");
    const ca = write("ca", testCa.pem);
    const cert = write("own", testCa.issue("old"));
    const properties = `zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location=${cert}\nzookeeper.ssl.trustStore.location=${ca}`;
    const flags =
      source === "flags"
        ? ["--ca", ca, "--cert", cert]
        : ["--client-configuration", write("client", properties)];
    const directory = join(dirname(ca), "files");
    const line = ["export", "/app", "--dir", directory, "--watch", "--server", link.connectString, ...flags];
    const command = new RunningProgram([
      process.execPath,
      join(REPOSITORY, "dist/bin/menagerie.js"),
      ...line,
    ]);
    const exports = (text: string) =>
      expect.poll(() => readFileSync(join(directory, "colour"), "utf8"), { timeout: 60_000 }).toBe(text);
    await exports("blue");

    writeFileSync(cert, "");
    const { acceptedCount } = link;
    link.cut();
    await command.prints(/Warning: the earlier TLS certificates stay in use/);
    // The warning precedes the connection, which the next cut must not miss.
    await until("it reconnects", () => link.acceptedCount > acceptedCount, 60_000);
    const renewed = testCa.issue("new");
    await zk.setAcl("/app/colour", [
      { perms: 31, id: { scheme: "x509", id: "CN=new" } },
      { perms: 2, id: { scheme: "world", id: "anyone" } },
    ]);
    writeFileSync(cert, renewed);
    link.cut();
    await zk.set("/app/colour", "green");
    await exports("green");
  },
);
