import { userInfo } from "node:os";
import { describe, expect, test } from "vitest";
import { parseJaas } from "../../../src/config/jaas.ts";
import { configFromEntries } from "../../../src/config/load.ts";

const JAAS = "java.security.auth.login.config";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const reference = (name: string) => `$\{${name}}`;

function load(entries: Record<string, string>, flags: string[] = [], files: Record<string, string> = {}) {
  const readFile = (path: string) => (path in files ? Buffer.from(files[path]!) : undefined);
  return configFromEntries({ dataDir: "/data", clientPort: "2181", ...entries }, flags, readFile);
}

describe("an empty value", () => {
  const tlsKeys = ["keyStore.type", "trustStore.type", "clientAuth"].flatMap((key) => [
    `ssl.${key}`,
    `ssl.quorum.${key}`,
  ]);

  test.each([...tlsKeys, "metricsProvider.ssl.keyStore.type", "console.threshold", "admin.httpApi"])(
    "of %s means the default",
    (key) => {
      const { notices, systemProperties, admin, ...expected } = load({});
      for (const config of [load({ [key]: "" }), load({}, [`-Dzookeeper.${key}=`])]) {
        expect(config).toMatchObject(expected);
        expect({ ...config.admin, givenSettings: [] }).toEqual({ ...admin, givenSettings: [] });
      }
    },
  );

  test.each(["tickTime", "peerType", "DigestAuthenticationProvider.digestAlg"])(
    "of %s is an error, as in Apache",
    (key) => expect(() => load({ [key]: "" })).toThrow(key),
  );

  test("is false for a switch of the metrics provider", () => {
    expect(load({ "metricsProvider.exportJvmInfo": "" }).metrics.exportsProcess).toBe(false);
  });

  test("is the loopback address for a listener", () => {
    const { admin, metrics } = load({ "admin.serverAddress": "", "metricsProvider.httpHost": "" });
    expect([admin.address, metrics.httpHost]).toEqual(["localhost", "localhost"]);
  });
});

describe("a JAAS file", () => {
  const files = { "/etc/a b.conf": `Server { ${MODULE} user_ann="s3cr3t"; };` };

  test.each([
    "file:/etc/a b.conf",
    "file:///etc/a%20b.conf",
    "FILE://localhost/etc/a%20b.conf",
    "=/etc/a b.conf",
    "=file:/etc/a b.conf",
    `${reference("conf")}/a b.conf`,
    `${reference("zookeeper.home")}/a b.conf`,
  ])("may be named as %s", (name) => {
    const { auth } = load({ home: "/etc" }, [`-D${JAAS}=${name}`, "-Dconf=/etc"], files);
    expect([auth.jaasFile, ...auth.saslLogin!.digestUsers.keys()]).toEqual(["/etc/a b.conf", "ann"]);
  });

  test("is not fetched from another host", () => {
    expect(() => load({}, [`-D${JAAS}=file://example.test/etc/a b.conf`], files)).toThrow("without a host");
  });

  test.each([
    ['/ a comment\nS { / another\n m required/ third\n a="b"; };', "b"],
    ['S { m required a= / why\n "b"; };', "b"],
    ['S { m required a="b\n; };', "b"],
    ['S { m required a="b\\\nc"; };', "b\nc"],
    ['S { m required a="b"; }; /* never closed', "b"],
    ["S { m required a=/etc/a.keytab; };", "/etc/a.keytab"],
    [`S { m required a="${reference("user.name")}"; };`, userInfo().username],
  ])("%j gives the value %j", (text, value) => {
    expect(parseJaas(text).get("S")![0]!.options.get("a")).toBe(value);
  });

  test("may refer to the temporary directory", () => {
    const text = `S { m required a="${reference("java.io.tmpdir")}"; };`;
    expect(parseJaas(text).get("S")![0]!.options.get("a")).toMatch(/^\//);
  });
});

test("one notice names every setting that has no effect", () => {
  const flags = ["tickTime=1", "kinit=x", "snapCount=9", "superUser.1=a", "log.dir=/l"];
  const { notices } = load(
    { serverCnxnFactory: "x", "fips-mode": "false", letAnySaslUserDoX: "anyone" },
    flags.map((flag) => `-Dzookeeper.${flag}`),
  );
  expect(notices.map(({ message }) => message)).toEqual([
    "accepted without effect: serverCnxnFactory fips-mode -Dzookeeper.tickTime -Dzookeeper.kinit",
  ]);
});
