import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { CliError, CliExit } from "../../../../src/cli/frame/cli-error.ts";
import { clientProperties } from "../../../../src/cli/session/client-properties.ts";
import { isKnownProperty, meantProperty } from "../../../../src/cli/session/property-schemas.ts";
import { readArguments } from "../../../../src/cli/shell/parsing/program-arguments.ts";
import { clientSettings } from "../../../../src/cli/shell/session/client-settings.ts";
import { noEffectOptions } from "../../../../src/config/schema/no-effect-options.ts";
import { allOptions } from "../../../../src/config/schema.ts";
import { KerberosUser } from "../../../../src/transport/kerberos/kerberos-user.ts";
import { SAVED } from "../../../support/repository/saved-text.ts";

const directory = mkdtempSync(join(tmpdir(), "client-properties-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function file(name: string, text: string | Uint8Array): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

function tlsOf(...flags: string[]) {
  const provided = ["-Dzookeeper.client.secure=true", ...flags.map((flag) => `-Dzookeeper.ssl.${flag}`)];
  return clientProperties(undefined, provided.join(" ")).tls;
}

describe("key and trust stores in the client properties", () => {
  it("are recognised by their suffix or their type", () => {
    const [pem, p12, jks, odd] = ["a.pem", "a.p12", "a.jks", "a.store"].map((name) => file(name, name));
    const bytes = (text: string) => Buffer.from(text);
    expect(tlsOf(`trustStore.location=${pem}`)).toMatchObject({
      trustStore: bytes("a.pem"),
      server: "verified",
    });
    expect(tlsOf(`trustStore.location=${p12}`, "trustStore.password=pw")).toMatchObject({
      trustStore: bytes("a.p12"),
      trustStorePassphrase: "pw",
    });
    const password = file("password", "from file\n");
    expect(tlsOf(`keyStore.location=${jks}`, `keyStore.passwordPath=${password}`)).toMatchObject({
      keyStore: bytes("a.jks"),
      passphrase: "from file",
    });
    expect(tlsOf(`keyStore.location=${p12}`, "keyStore.password=pw")).toMatchObject({
      keyStore: bytes("a.p12"),
      passphrase: "pw",
    });
    expect(tlsOf(`keyStore.location=${odd}`, "keyStore.type=jks")).toMatchObject({
      keyStore: bytes("a.store"),
    });
    expect(tlsOf(`keyStore.location=${odd}`, "keyStore.type=PEM")).toMatchObject({
      keyStore: bytes("a.store"),
    });
    expect(() => tlsOf(`keyStore.location=${odd}`)).toThrow(/PEM, PKCS12 or JKS/);
    expect(() => tlsOf(`trustStore.location=${jks}`, "trustStore.type=BCFKS")).toThrow(/PEM, PKCS12 or JKS/);
  });
});

it.each(["ocsp", "crl"])("refuses ssl.%s=true, which it cannot enforce", (name) => {
  expect(() => tlsOf(`${name}=true`)).toThrow(/it must be false.*zookeeper\.ssl\.crl\.location/);
});

it("names the properties that restrict TLS in Java but not here", () => {
  const ignored: string[] = [];
  const flags = [
    "client.secure=true",
    "ssl.ocsp=false",
    "ssl.ciphersuites=A,TLS_AES_128_GCM_SHA256",
    "ssl.keyStore.type=PEM",
  ];
  clientProperties(undefined, flags.map((flag) => `-Dzookeeper.${flag}`).join(" "), (key) =>
    ignored.push(key),
  );
  expect(ignored).toEqual([expect.stringContaining("ciphersuites: A is unknown")]);
  expect(() => tlsOf("ciphersuites=A")).toThrow('zookeeper.ssl.ciphersuites is "A": it must be');
  expect(tlsOf("ciphersuites=TLS_AES_128_GCM_SHA256")?.cipherSuites).toEqual(["TLS_AES_128_GCM_SHA256"]);
  expect(tlsOf("enabledProtocols=TLSv1.2")?.maxVersion).toBe("TLSv1.2");
  expect(tlsOf("allowReverseDnsLookup=true")?.server).toBe("nameOrAddress");
  expect(tlsOf("enabledProtocols=TLSv1.3")?.minVersion).toBe("TLSv1.3");
  expect(tlsOf("enabledProtocols=TLSv1.3,TLSv1.2")?.minVersion).toBeUndefined();
  expect(tlsOf("protocol=TLSv1.3")?.minVersion).toBeUndefined();
});

describe("a JAAS file", () => {
  const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  const saslOf = (text: string, ...flags: string[]) => {
    const path = file("jaas.conf", text);
    const provided = [
      `-Djava.security.auth.login.config=${path}`,
      ...flags.map((flag) => `-Dzookeeper.sasl.${flag}`),
    ];
    return clientProperties(undefined, provided.join(" ")).sasl;
  };
  const BOB = { mechanism: "DIGEST-MD5", username: "bob", password: "secret" };

  it("authenticates with its section Client, or another one", () => {
    const text = `Client { ${DIGEST} username="bob" password="secret"; };\nOther { ${DIGEST} username=a password=b; };`;
    expect(saslOf(text)).toEqual(BOB);
    expect(saslOf(text, "clientconfig=Other")).toMatchObject({ username: "a" });
    expect(saslOf(text, "client=false")).toBeUndefined();
  });

  it("is ignored without that section, because servers have such files too", () => {
    expect(saslOf(`Server { ${DIGEST} user_bob="x"; };`)).toBeUndefined();
  });

  it.each<[string, string, string[]]>([
    ["Client {", "jaas.conf line 1: expected a login module in Client, found the end of the file", []],
    ["", "jaas.conf has no section Mine", ["clientconfig=Mine"]],
    [`Client { ${DIGEST} username="bob"; };`, "Client needs username and password", []],
    [
      "Client { com.example.OwnLoginModule required; };",
      "the shell cannot log in with com.example.OwnLoginModule",
      [],
    ],
  ])("%s is rejected", (text, reported, flags) => {
    expect(() => saslOf(text, ...flags)).toThrow(reported);
    expect(() => saslOf(text, ...flags)).toThrow("-Dzookeeper.sasl.client=false");
  });

  it("that does not exist is rejected", () => {
    const flags = "-Djava.security.auth.login.config=/none/jaas.conf";
    expect(() => clientProperties(undefined, flags)).toThrow(
      "/none/jaas.conf, cannot be read (ENOENT). To go on without SASL: CLIENT_JVMFLAGS=-Dzookeeper.sasl.client=false",
    );
  });
});

it.each(Object.entries(SAVED))("passwords and the properties themselves: %s", (_name, save) => {
  const properties = `zookeeper.client.secure=true
zookeeper.ssl.keyStore.location=${file("saved.pem", "PEM")}
zookeeper.ssl.keyStore.passwordPath=${file("saved", save("déjà vu\n"))}
`;
  const { tls } = clientProperties({ name: "client.cfg", bytes: save(properties) }, "");
  expect(tls?.passphrase).toBe("déjà vu");
});

it("a Windows path that forms an invalid escape is rejected with its line number", () => {
  const text = "zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location=C:\\users\\me\\client.p12\n";
  expect(() => clientProperties({ name: "client.cfg", bytes: Buffer.from(text) }, "")).toThrow(
    new CliError(
      "client.cfg line 2: Malformed \\uxxxx encoding. A backslash begins an escape in this file: write / or \\\\ in a path",
      CliExit.badConfiguration,
    ),
  );
});

describe("a mistake in the properties is reported with its location", () => {
  const read = (...lines: string[]) => {
    const ignored: string[] = [];
    const file = { name: "client.cfg", bytes: Buffer.from(lines.join("\n")) };
    return { options: clientProperties(file, "", (what) => ignored.push(what)), ignored };
  };

  it.each([
    ["zookeeper.client.secure=fale", 'zookeeper.client.secure is "fale": it must be true or false'],
    ["zookeeper.client.secure=", 'zookeeper.client.secure is "": it must be true or false'],
    [
      "zookeeper.client.secure=true # TLS",
      'zookeeper.client.secure is "true # TLS": it must be true or false. Write the comment on a line of its own',
    ],
    [
      "zookeeper.client.secur=true",
      "there is no zookeeper.client.secur: did you mean zookeeper.client.secure?",
    ],
    ["client.secure=true", "there is no client.secure: did you mean zookeeper.client.secure?"],
    [
      "zokeeper.client.secure=true",
      "there is no zokeeper.client.secure: did you mean zookeeper.client.secure?",
    ],
    [
      "zookeeper.ssl.truststore.location=a.pem",
      "there is no zookeeper.ssl.truststore.location: did you mean zookeeper.ssl.trustStore.location?",
    ],
    [
      "zookeeper.ssl.hostnameVerification=no",
      'zookeeper.ssl.hostnameVerification is "no": it must be true or false',
    ],
    [
      "zookeeper.ssl.enabledProtocols=TLS1.3",
      'zookeeper.ssl.enabledProtocols is "TLS1.3": it must be TLSv1.2, TLSv1.3 or TLSv1.3,TLSv1.2',
    ],
    ["zookeeper.sasl.client=flase", 'zookeeper.sasl.client is "flase": it must be true or false'],
    [
      "zookeeper.request.timeout=5s",
      'zookeeper.request.timeout is "5s": it must be a number, 0 … 2147483647',
    ],
    ["jute.maxbuffer=4", 'jute.maxbuffer is "4": it must be a number, 1024 … 2147483647'],
  ])("%s", (line, reported) => {
    expect(() => read("# ours", line)).toThrow(
      new CliError(`client.cfg line 2: ${reported}`, CliExit.badConfiguration),
    );
  });

  it("several mistakes are reported together", () => {
    expect(() => read("zookeeper.client.secure=ja", "jute.maxbuffr=1")).toThrow(/line 1: .*\n.*line 2: /);
  });

  it("properties of other programs, and stores without TLS, are reported and ignored", () => {
    expect(read("my.own=1", "zookeeper.client.secure=FALSE").ignored).toEqual(["my.own (client.cfg line 1)"]);
    expect(read("zookeeper.ssl.trustStore.location=a.pem")).toEqual({
      options: {},
      ignored: [
        "zookeeper.ssl.trustStore.location (client.cfg line 1): TLS needs zookeeper.client.secure=true",
      ],
    });
  });

  it("also in the flags, where a server property does not count as a mistake", () => {
    expect(() => clientProperties(undefined, "-Dzookeeper.client.secur=true")).toThrow(
      "system property: there is no zookeeper.client.secur: did you mean zookeeper.client.secure?",
    );
    const names = [...allOptions(), ...noEffectOptions].map(({ key }) => key.replace(/<.*/, "1"));
    const keys = names.filter((name) => !/^(java|jute)\./.test(name)).map((name) => `zookeeper.${name}`);
    expect(keys.filter((key) => !isKnownProperty(key) && meantProperty(key) !== undefined)).toEqual([]);
  });
});

it("without hostname verification, the CA and its revocations are still checked", () => {
  const flags = [
    "hostnameVerification=FALSE",
    "allowReverseDnsLookup=true",
    `crl.location=${file("a.crl", "list")}`,
  ];
  expect(tlsOf(...flags)).toEqual({ server: "anyName", crl: Buffer.from("list") });
});

it.each([
  [1024, 2 ** 24],
  [2 ** 25, 2 ** 25],
])("jute.maxbuffer=%d allows replies of %d bytes", (requestBytesMax, replyBytesMax) => {
  expect(clientProperties(undefined, `-Djute.maxbuffer=${requestBytesMax}`)).toEqual({
    requestBytesMax,
    replyBytesMax,
  });
});

it.each([
  ["", { hostName: "canonical", serverPrincipal: "zookeeper/_HOST" }],
  ["-Dzookeeper.sasl.client.canonicalize.hostname=False", { hostName: "asListed" }],
  ["-Dzookeeper.sasl.client.username=zk", { serverPrincipal: "zk/_HOST" }],
  ["-Dzookeeper.sasl.client.username=zk -Dzookeeper.server.principal=a/b", { serverPrincipal: "a/b" }],
  ["-Djava.security.krb5.conf=own.conf", { configFile: "own.conf" }],
])("a Kerberos login takes the flags %j", (flags, sasl) => {
  const jaas = file(
    "krb5.jaas",
    "Client { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true; };",
  );
  expect(clientProperties(undefined, `-Djava.security.auth.login.config=${jaas} ${flags}`)).toMatchObject({
    sasl,
  });
});

it("the client's own key store comes first, unless its location is empty", () => {
  const [shared, own] = ["shared", "own"].map((name) => file(`${name}.v2.jks`, name));
  const stores = [own, ""].map(
    (path) => `${tlsOf(`keyStore.location=${shared}`, `client.keyStore.location=${path}`)!.keyStore}`,
  );
  expect(stores).toEqual(["own", "shared"]);
});

it("a list of protocols may have old versions and spaces", () => {
  const bytes = Buffer.from("zookeeper.client.secure=true\nzookeeper.ssl.enabledProtocols=TLSv1.1, TLSv1.2");
  expect(clientProperties({ name: "file", bytes }, "").tls).toMatchObject({ maxVersion: "TLSv1.2" });
});

it("the shell keeps a usable Kerberos login, and does not skip an invalid one", async () => {
  const check = vi.spyOn(KerberosUser.prototype, "checkSetup").mockResolvedValue(undefined);
  onTestFinished(() => check.mockRestore());
  const jaas = file(
    "keytab.jaas",
    'Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="a.keytab" principal="ann"; };',
  );
  const args = readArguments(["-server", "dns-srv://unused.invalid"]);
  const settings = (JVMFLAGS: string) =>
    clientSettings(
      args,
      { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${jaas}`, JVMFLAGS },
      undefined,
      () => {},
    );
  expect((await settings("")).options.sasl).toMatchObject({ mechanism: "GSSAPI", principal: "ann" });
  await expect(settings("-Dzookeeper.server.principal=zk")).rejects.toThrow(
    "zookeeper.server.principal must",
  );
});
