import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect, parseAcl } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { type Built, build, buildCa, EXPIRED } from "../../support/security/certificate-builder.ts";
import { accepts } from "../../support/servers/main-class.ts";
import {
  type ServerKind,
  type ServerProcess,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";

const PASSWORD = "pw-of-the-setups";
const USERS = ["app", "alice/host1@OTHER.COM", "bob/host1@OTHERxCOM"];
/** The first rule has the form that Cloudera Manager generates. The second one marks what the first did not match. */
const RULES = String.raw`RULE:[2:$1@$0](.*@\QOTHER.COM\E$)s/@\QOTHER.COM\E$//RULE:[2:unmatched-$1]DEFAULT`;

const SASL_CONFIG = {
  clientPortAddress: "127.0.0.1",
  "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
};

const oldCa = buildCa("Authority");
const newCa = buildCa("Authority");
const expiredCa = buildCa("Expired Authority", { days: EXPIRED });
const expiredSelfSigned = build("self-signed", { days: EXPIRED });

let directory: string;
const path = (name: string) => join(directory, name);

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "apache-setups-"));
  const trusted = [oldCa, newCa, expiredCa, expiredSelfSigned];
  writeFileSync(path("trust.pem"), trusted.map(({ pem }) => pem).join(""));
  writeFileSync(path("server.pem"), build("localhost", { issuer: oldCa }).store);
  const users = USERS.map((user) => `"user_${user}"="${PASSWORD}"`).join(" ");
  writeFileSync(
    path("jaas.conf"),
    `Server { org.apache.zookeeper.server.auth.DigestLoginModule required ${users}; };\n`,
  );
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Apache offers DIGEST-MD5 only outside its FIPS mode. */
function saslProperties(jaasPrefix: string): Record<string, string> {
  return {
    "java.security.auth.login.config": jaasPrefix + path("jaas.conf"),
    "zookeeper.fips-mode": "false",
  };
}

function login(server: ServerProcess, username: string) {
  return connect(server.address, { sasl: { mechanism: "DIGEST-MD5", username, password: PASSWORD } });
}

async function saslName(server: ServerProcess, username: string): Promise<string | undefined> {
  await using zk = await login(server, username);
  return (await zk.whoAmI()).find(({ scheme }) => scheme === "sasl")?.user;
}

/** Whether the secure port answers `srvr`. Rejects if the connection fails before the server has proved its identity. */
function isAdmitted(port: number, client?: Built): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const identity = client && { key: client.store, cert: client.pem };
    // In TLS 1.3 the client finishes its handshake before the server checks the client's certificate.
    const socket = connectTls({
      host: "127.0.0.1",
      port,
      servername: "localhost",
      minVersion: "TLSv1.3",
      ca: oldCa.pem,
      ...identity,
    });
    let answer = "";
    socket.on("secureConnect", () => socket.write("srvr"));
    socket.on("data", (chunk) => {
      answer += chunk;
    });
    socket.on("error", (error) => {
      if (!socket.authorized) reject(error);
    });
    socket.on("close", () => resolve(answer.includes("Mode: ")));
  });
}

describe.each<ServerKind>(["menagerie", ...inFullTier("apache-3.9")])(
  "set-ups that work on Apache: %s",
  (kind) => {
    describe("with empty ssl.keyStore.type, ssl.trustStore.type and ssl.clientAuth", () => {
      let server: ServerProcess;
      let securePort: number;

      beforeAll(async () => {
        securePort = await freePort();
        server = await startServerProcess(kind, {
          config: {
            ...SASL_CONFIG,
            secureClientPort: securePort,
            secureClientPortAddress: "127.0.0.1",
            serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
            "ssl.keyStore.location": path("server.pem"),
            "ssl.keyStore.type": "",
            "ssl.trustStore.location": path("trust.pem"),
            "ssl.trustStore.type": "",
            "ssl.clientAuth": "",
          },
          systemProperties: {
            ...saslProperties("file:"),
            "zookeeper.security.auth_to_local": RULES,
            "zookeeper.kerberos.removeHostFromPrincipal": "true",
            "zookeeper.kerberos.removeRealmFromPrincipal": "true",
            "zookeeper.letAnySaslUserDoX": "anyone",
          },
        });
        // Apache opens the secure port after it has begun to serve on the other.
        await until("the secure port is open", () => accepts(securePort), 30_000);
      });
      afterAll(() => server?.dispose());

      const admitsClientOf = (issuer: Built) => isAdmitted(securePort, build("client", { issuer }));

      it("detects the store types and requires a client certificate", async () => {
        expect(await admitsClientOf(oldCa)).toBe(true);
        expect(await isAdmitted(securePort)).toBe(false);
      });

      it("accepts clients of both trusted CAs with the same name, but not of a third", async () => {
        expect(await admitsClientOf(oldCa)).toBe(true);
        expect(await admitsClientOf(newCa)).toBe(true);
        expect(await admitsClientOf(buildCa("Authority"))).toBe(false);
      });

      it("ignores the expiry of a trust anchor, but not of a certificate that it issued", async () => {
        expect(await admitsClientOf(expiredCa)).toBe(true);
        expect(await isAdmitted(securePort, expiredSelfSigned)).toBe(true);
        const expiredClient = build("client", { issuer: expiredCa, days: EXPIRED });
        expect(await isAdmitted(securePort, expiredClient)).toBe(false);
      });

      it("reads the JAAS file named file:/path", async () => {
        expect(await saslName(server, "app")).toBe("app");
      });

      it("takes the text between \\Q and \\E in an auth_to_local rule literally", async () => {
        expect(await saslName(server, "alice/host1@OTHER.COM")).toBe("alice");
        expect(await saslName(server, "bob/host1@OTHERxCOM")).toBe("unmatched-bob");
      });

      it("matches every SASL user, and nobody else, with the name in letAnySaslUserDoX", async () => {
        await using anonymous = await connect(server.address);
        await anonymous.create("/shared", { acl: parseAcl("sasl:anyone:r") });
        await anonymous.create("/private", { acl: parseAcl("sasl:someone:r") });
        await using user = await login(server, "app");
        expect((await user.get("/shared")).stat.version).toBe(0);
        await expect(user.set("/shared", "changed")).rejects.toMatchObject({ code: "NOAUTH" });
        await expect(user.get("/private")).rejects.toMatchObject({ code: "NOAUTH" });
        await expect(anonymous.get("/shared")).rejects.toMatchObject({ code: "NOAUTH" });
      });
    });

    it.each(["file://", "="])("reads the JAAS file named %s/path", async (prefix) => {
      const server = await startServerProcess(kind, {
        config: SASL_CONFIG,
        systemProperties: saslProperties(prefix),
      });
      try {
        expect(await saslName(server, "app")).toBe("app");
      } finally {
        await server.dispose();
      }
    });
  },
);
