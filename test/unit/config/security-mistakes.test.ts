import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { check } from "../../../src/cli/commands/servers/check.ts";
import { hideSecrets } from "../../../src/config/hide-secrets.ts";
import { parseJaas } from "../../../src/config/jaas.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { readLoginSection } from "../../../src/config/login-section.ts";
import { withoutPassword } from "../../../src/config/password-file.ts";
import { openPortsLine } from "../../../src/server/startup/open-ports.ts";
import { TestCa } from "../../support/security/test-ca.ts";

function resolve(entries: Record<string, string>, flags: string[] = []) {
  const readFile = (path: string) => (path.endsWith("myid") ? Buffer.from("1") : undefined);
  return configFromEntries({ dataDir: "/data", clientPort: "1", ...entries }, flags, readFile);
}

describe("a JAAS file", () => {
  const section = (options: string, module = "M") =>
    parseJaas(`S { ${module} required ${options}; };`).get("S")!;

  // The expected values are those of the JDK's parser.
  it.each([
    ["a=true// c\n", "true"],
    ["a=x/* c */", "x"],
    [String.raw`a="\101\b\f\a\v\400\q"`, "A\b\f\x07\v 0q"],
  ])("has the same value as in Java for %j", (options, value) => {
    expect(section(options)[0]?.options).toEqual(new Map([["a", value]]));
  });

  it.each([
    ["user_bob='pw'", "use double quotes"],
    ["\n# the users\n", "a comment begins with //"],
  ])("is rejected with advice for %j", (options, advice) => {
    expect(() => section(options)).toThrow(advice);
  });

  it("may name Kafka's PlainLoginModule", () => {
    const modules = section(
      'username="a" password="b"',
      "org.apache.kafka.common.security.plain.PlainLoginModule",
    );

    expect(readLoginSection(modules)).toMatchObject({ own: { username: "a" }, foreignModules: [] });
  });
});

it.each(["\r", "\r\n"])("deletes exactly one user from a password file with the line end %j", (end) => {
  const file = (...users: string[]) => users.map((user) => `${user}:realm:${"0".repeat(32)}${end}`).join("");

  expect(String(withoutPassword(Buffer.from(file("a", "b")), "a", "realm"))).toBe(file("b"));
  expect(String(withoutPassword(Buffer.from(file("a", "b")), "b", "realm"))).toBe(file("a"));
});

it("takes the JVM's trust store and revocation switch where the ssl keys are not set", () => {
  const { tls, notices } = resolve(
    { "ssl.quorum.trustStore.location": "/own.pem", "ssl.quorum.crl": "false" },
    [
      "-Djavax.net.ssl.trustStore=/jvm.jks",
      "-Djavax.net.ssl.trustStorePassword=changeit",
      "-Dcom.sun.net.ssl.checkRevocation=true",
    ],
  );

  expect(tls.client).toMatchObject({ trustStoreLocation: "/jvm.jks", checksCrl: true });
  expect(tls.client.trustStorePassword.reveal()).toBe("changeit");
  expect(tls.quorum).toMatchObject({ trustStoreLocation: "/own.pem", checksCrl: false });
  expect(JSON.stringify(notices)).not.toContain("ignored");
});

it.each(["pass", "passphrase", "passwort", "pwd"])(
  "hides the value of the mistaken key ssl.keyStore.%s",
  (name) => {
    const key = `ssl.keyStore.${name}`;

    expect(JSON.stringify(resolve({ [key]: "s3cr3t", "ssl.keyStore.password": "" }))).not.toContain("s3cr3t");
    expect(hideSecrets(`${key}=s3cr3t`)).toBe(`${key}=***`);
  },
);

it("names the missing line when SASL is required without its provider", () => {
  expect(() => resolve({ sessionRequireClientSASLAuth: "true" })).toThrow("Add the line authProvider.sasl=");
});

it("reports unified quorum ports without a key as plain", () => {
  const servers = {
    "server.1": "localhost:2:3",
    "server.2": "localhost:4:5",
    initLimit: "5",
    syncLimit: "2",
  };
  const bound = { clientPort: 1, secureClientPort: null, adminPort: null };

  expect(openPortsLine(resolve({ ...servers, portUnification: "true" }), bound)).toContain(
    "election localhost:3 (this machine, plain, no authentication)",
  );
});

it("counts the secure port as a port for clients in `menagerie check`", async () => {
  const directory = mkdtempSync(join(tmpdir(), "check-tls-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const configName = join(directory, "zoo.cfg");
  const store = join(directory, "store.pem");
  writeFileSync(store, new TestCa().issue("server"));
  const lines = [`dataDir=${directory}`, "secureClientPort=2281", `ssl.keyStore.location=${store}`];
  writeFileSync(configName, [...lines, "ssl.clientAuth=none"].join("\n"));
  const printed: string[] = [];
  const print = (text: string) => void printed.push(text);

  await check({ configDir: undefined, configName }, {}, { out: print, err: print });

  expect(printed.join("")).toContain("one server, TLS clients on port 2281, data in");
});
