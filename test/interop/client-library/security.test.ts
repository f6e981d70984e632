import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import { connect, type TlsOptions } from "../../../src/client/index.ts";
import { startFaultProxy } from "../../../src/testing/index.ts";
import { freePort } from "../../support/free-port.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { REPOSITORY } from "../support/peers.ts";

/** Certificates and stores, created by openssl, that both the Java server and our client accept. */
class Certificates {
  readonly directory = mkdtempSync(join(tmpdir(), "client-tls-"));

  constructor() {
    const issuer = ["-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=Test Authority"];
    this.openssl("req", ...issuer, "-keyout", this.path("ca.key"), "-out", this.path("ca.pem"));
    this.issue("server", "subjectAltName=DNS:localhost,IP:127.0.0.1");
    this.issue("client", "subjectAltName=DNS:client.test");
    this.bundle("server");
    this.bundle("client");
    const trust = ["-importcert", "-noprompt", "-alias", "ca", "-file", this.path("ca.pem")];
    execFileSync(
      "keytool",
      [...trust, "-keystore", this.path("trust.p12"), "-storetype", "PKCS12", "-storepass", "secret"],
      {
        stdio: "ignore",
      },
    );
  }

  /** The client's and the CA's certificates, in stores created by keytool. */
  javaStores(type: "JKS" | "PKCS12"): { keyStore: Buffer; trustStore: Buffer } {
    const own = this.path(`own.${type}`);
    const trust = this.path(`trust.${type}`);
    for (const path of [own, trust]) rmSync(path, { force: true });
    const to = ["-storetype", type, "-storepass", "secret"];
    const from = [
      "-srckeystore",
      this.path("client.p12"),
      "-srcstoretype",
      "PKCS12",
      "-srcstorepass",
      "secret",
    ];
    const into = [
      "-destkeystore",
      own,
      "-deststoretype",
      type,
      "-deststorepass",
      "secret",
      "-destkeypass",
      "secret",
    ];
    execFileSync("keytool", ["-importkeystore", "-noprompt", ...from, ...into], { stdio: "ignore" });
    const certificate = ["-importcert", "-noprompt", "-alias", "ca", "-file", this.path("ca.pem")];
    execFileSync("keytool", [...certificate, "-keystore", trust, ...to], { stdio: "ignore" });
    return { keyStore: readFileSync(own), trustStore: readFileSync(trust) };
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  read(name: string): Buffer {
    return readFileSync(this.path(name));
  }

  openssl(...args: string[]): void {
    execFileSync("openssl", args, { stdio: "ignore" });
  }

  issue(name: string, extension: string): void {
    const request = ["-newkey", "rsa:2048", "-nodes", "-subj", `/CN=${name}`];
    this.openssl("req", ...request, "-keyout", this.path(`${name}.key`), "-out", this.path(`${name}.csr`));
    writeFileSync(this.path(`${name}.ext`), extension);
    const signer = [
      "-CA",
      this.path("ca.pem"),
      "-CAkey",
      this.path("ca.key"),
      "-CAcreateserial",
      "-days",
      "2",
    ];
    const files = ["-in", this.path(`${name}.csr`), "-extfile", this.path(`${name}.ext`)];
    this.openssl("x509", "-req", ...files, ...signer, "-out", this.path(`${name}.pem`));
  }

  bundle(name: string): void {
    const files = ["-in", this.path(`${name}.pem`), "-inkey", this.path(`${name}.key`)];
    this.openssl("pkcs12", "-export", ...files, "-out", this.path(`${name}.p12`), "-passout", "pass:secret");
  }

  dispose(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

describe("TLS to Apache 3.9 (Netty)", () => {
  let certificates: Certificates;
  let server: ServerProcess;
  let securePort = 0;

  beforeAll(async () => {
    certificates = new Certificates();
    securePort = await freePort();
    server = await startServerProcess("apache-3.9", {
      config: {
        secureClientPort: securePort,
        serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
        "ssl.keyStore.location": certificates.path("server.p12"),
        "ssl.keyStore.password": "secret",
        "ssl.keyStore.type": "PKCS12",
        "ssl.trustStore.location": certificates.path("trust.p12"),
        "ssl.trustStore.password": "secret",
        "ssl.trustStore.type": "PKCS12",
        "ssl.clientAuth": "need",
        "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
      },
    });
  });
  afterAll(async () => {
    await server?.dispose();
    certificates?.dispose();
  });

  const secure = (tls: TlsOptions, host = "localhost", connectDeadlineMs = 60_000) =>
    connect(`${host}:${securePort}`, { tls, connectDeadlineMs });
  /** A client that is rejected keeps trying until its deadline. */
  const rejected = (tls: TlsOptions) => secure(tls, "localhost", 4000);

  it("with PEM: the certificate becomes the identity", async () => {
    const { ca, cert, key } = {
      ca: certificates.read("ca.pem"),
      cert: certificates.read("client.pem"),
      key: certificates.read("client.key"),
    };
    await using zk = await secure({ ca, cert, key });
    expect(await zk.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=client" });
    const { path } = await zk.create("/tls", { data: new Uint8Array(500_000), mode: "ephemeral" });
    expect((await zk.get(path)).data).toHaveLength(500_000);
  });

  it("with PKCS#12, to an IP address", async () => {
    const tls = {
      ca: certificates.read("ca.pem"),
      pfx: certificates.read("client.p12"),
      passphrase: "secret",
    };
    await using zk = await secure(tls, "127.0.0.1");
    expect(await zk.exists("/")).not.toBeNull();
  });

  it.each(["JKS", "PKCS12"] as const)("with Java's stores of type %s", async (type) => {
    const stores = certificates.javaStores(type);
    const tls = { ...stores, passphrase: "secret", trustStorePassphrase: "secret" };
    await using zk = await secure(tls);
    expect(await zk.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=client" });
    const broken = (changes: TlsOptions) => secure({ ...tls, ...changes }, "localhost", 1000);
    await expect(broken({ passphrase: "wrong" })).rejects.toMatchObject({
      kind: "tls",
      message: expect.stringMatching(/the key store cannot be used: .*password/),
    });
    await expect(broken({ trustStore: Buffer.from("no store") })).rejects.toMatchObject({
      kind: "tls",
      message: expect.stringMatching(/the trust store cannot be used: it is neither PEM nor PKCS#12 nor JKS/),
    });
  });

  it("from the shell, with the Java client's properties", () => {
    certificates.javaStores("JKS");
    const stores = [
      ...[
        `keyStore.location=${certificates.path("own.JKS")}`,
        "keyStore.password=secret",
        "keyStore.type=JKS",
      ],
      ...[`trustStore.location=${certificates.path("trust.JKS")}`, "trustStore.type=JKS"],
    ].map((property) => `-Dzookeeper.ssl.${property}`);
    const env = { ...process.env, CLIENT_JVMFLAGS: ["-Dzookeeper.client.secure=true", ...stores].join(" ") };
    const shell = join(REPOSITORY, "dist/bin/zk-cli.cjs");
    const args = [shell, "-server", `localhost:${securePort}`, "ls", "/"];
    expect(execFileSync(process.execPath, args, { env, encoding: "utf8" })).toContain("[zookeeper]");
  });

  it("rejects a server with an unknown CA or the wrong name", async () => {
    const pfx = { pfx: certificates.read("client.p12"), passphrase: "secret" };
    await expect(rejected(pfx)).rejects.toMatchObject({ kind: "tls" });
    const wrongName = { ...pfx, ca: certificates.read("ca.pem"), servername: "other.test" };
    await expect(rejected(wrongName)).rejects.toMatchObject({ kind: "tls" });
    await using zk = await secure({ ...wrongName, server: "anyName" });
    expect(zk.state).toBe("connected");
  });

  it("reports that the server requires a client certificate", async () => {
    const error = await rejected({ ca: certificates.read("ca.pem") }).catch((e) => e);
    expect(error).toMatchObject({ name: "ConnectionError" });
  });

  it("reports a plaintext connection to the secure port", async () => {
    const error = await connect(`127.0.0.1:${securePort}`, { connectDeadlineMs: 2000 }).catch((e) => e);
    expect(error).toMatchObject({ name: "ConnectionError" });
    expect(error.message).toMatch(/TLS/);
  });
});

describe("SASL DIGEST-MD5 to Apache 3.8", () => {
  const directory = mkdtempSync(join(tmpdir(), "client-sasl-"));
  let server: ServerProcess;

  beforeAll(async () => {
    const jaas = join(directory, "jaas.conf");
    writeFileSync(
      jaas,
      'Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n  user_bob="bobsecret" user_super="adminsecret";\n};\n',
    );
    server = await startServerProcess("apache-3.8", {
      config: { "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider" },
      systemProperties: { "java.security.auth.login.config": jaas },
    });
  });
  afterAll(async () => {
    await server?.dispose();
    rmSync(directory, { recursive: true, force: true });
  });

  const as = (username: string, password: string, address = server.address) =>
    connect(address, {
      sasl: { mechanism: "DIGEST-MD5", username, password },
      connectDeadlineMs: 60_000,
    });

  it("authenticates before the first call, and again after a loss", async () => {
    const proxy = await startFaultProxy({ target: server.address });
    onTestFinished(() => proxy.close());
    await using zk = await as("bob", "bobsecret", proxy.connectString);
    expect(await zk.whoAmI()).toContainEqual({ scheme: "sasl", user: "bob" });
    await zk.create("/bobs", { acl: [{ perms: 31, id: { scheme: "sasl", id: "bob" } }] });
    await using outsider = await connect(server.address);
    await expect(outsider.get("/bobs")).rejects.toMatchObject({ code: "NOAUTH" });
    const suspended = zk.when("suspended");
    // Apache may never answer a connection that arrives while it starts, which would use up the session timeout.
    proxy.refuse();
    await server.stop();
    await suspended;
    await server.start();
    proxy.heal();
    expect((await zk.get("/bobs")).stat.version).toBe(0);
  });

  it("authenticates the shell with a JAAS file, like Apache's zkCli", async () => {
    const jaas = join(directory, "client.conf");
    const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    const whoami = async (password: string) => {
      writeFileSync(jaas, `Client { ${module} username="bob" password="${password}"; };\n`);
      let printed = "";
      const print = (text: string) => void (printed += text);
      const streams = { input: Readable.from([]), output: { out: print, err: print }, isTerminal: false };
      const variables = { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${jaas}` };
      const exitCode = await runZkCli(["-server", server.address, "whoami"], variables, streams);
      return { printed, exitCode };
    };
    expect(await whoami("bobsecret")).toMatchObject({
      exitCode: 0,
      printed: expect.stringContaining("sasl: bob\n"),
    });
    expect(await whoami("wrong")).toMatchObject({
      exitCode: 1,
      printed: expect.stringContaining("AuthFailed"),
    });
  });

  it("fails with a reason if the password is wrong", async () => {
    await expect(as("bob", "wrong")).rejects.toMatchObject({ name: "AuthFailedError", retryable: false });
  });
});
