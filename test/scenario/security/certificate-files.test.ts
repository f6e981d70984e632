// One file gives one result: in a server, in a flag of the commands, and in an option of the client.
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { extension } from "../../../src/tools/certs/new-certificate.ts";
import { clientTlsOf } from "../../../src/transport/dialling/tls-source.ts";
import * as der from "../../../src/transport/tls/stores/asn1-write.ts";
import { writeJks } from "../../../src/transport/tls/stores/jks.ts";
import { writePkcs12 } from "../../../src/transport/tls/stores/pkcs12-write.ts";
import { readStores } from "../../../src/transport/tls/stores/read-store.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import {
  type Built,
  build,
  buildCa,
  EXPIRED,
  EXTENSIONS,
} from "../../support/security/certificate-builder.ts";
import { firstFailure, secureServer } from "../../support/security/secure-server.ts";
import { handshake, side } from "../../support/security/tls-sides.ts";
import { localSeat, succeeds } from "../../support/tour.ts";

const root = buildCa("root");
const issuer = buildCa("issuer", { issuer: root });
const app = build("app", { issuer });
const keyOf = ({ key }: Built) => key.export({ type: "pkcs8", format: "pem" }) as string;
const appEntry = {
  alias: "app",
  key: app.key.export({ type: "pkcs8", format: "der" }),
  chain: [app.certificate.raw, issuer.certificate.raw],
};
const CHART_PROBE = join(REPOSITORY, "deploy/helm/menagerie/scripts/srvr.mjs");
const DAMAGED = root.pem.replace(/\n.{20}/, "\n");

/** The same certificate with a key algorithm that no runtime knows. */
function withUnknownKey({ certificate }: Built): string {
  const bytes = Buffer.from(certificate.raw);
  const algorithm = der.oidValue("1.2.840.10045.2.1");
  bytes[bytes.indexOf(algorithm) + algorithm.length - 1] = 0x7f;
  return String(new X509Certificate(bytes));
}

const otherRoot = buildCa("other root");
const UNKNOWN = withUnknownKey(otherRoot) + withUnknownKey(buildCa("other issuer", { issuer: otherRoot }));

async function started(files: Record<string, string> = {}) {
  const fixture = await secureServer(
    {
      "admin.enableServer": "true",
      "admin.serverAddress": "127.0.0.1",
      "admin.serverPort": "0",
      "admin.forceHttps": "true",
      "admin.needClientAuth": "true",
      "admin.tlsStores": "client",
    },
    {
      "ssl.keyStore.location": build("server", { issuer: root, host: Buffer.from([127, 0, 0, 1]) }).store,
      "ssl.trustStore.location": root.pem,
      ...files,
    },
  );
  const run = (line: string) => runMenagerie([...line.split(" "), "--server", fixture.secure]);
  return { ...fixture, run };
}

type Files = { ca?: string | Buffer; cert?: string | Buffer; key?: string | Buffer };

test.each<[string, Files]>([
  ["a CA as DER", { ca: root.certificate.raw }],
  ["a CA in JKS", { ca: writeJks([{ alias: "ca", certificate: root.certificate.raw }], "s3cr3t", 0) }],
  [
    "CR line ends and indentation",
    { ca: root.pem.replaceAll("\n", "\r  "), cert: app.store.replaceAll("\n", "\r  ") },
  ],
  [
    "the root first, without line ends between blocks",
    { cert: [root.pem, issuer.pem, app.pem, keyOf(app)].map((each) => each.trim()).join("") },
  ],
  ["PKCS#12 without a password", { cert: writePkcs12([appEntry], "", 1) }],
  ["a separate key", { cert: issuer.pem + app.pem, key: keyOf(app) }],
  ["CAs of an unknown algorithm", { ca: UNKNOWN + root.pem }],
  ["a bundle that is cut off", { ca: root.pem + otherRoot.pem.slice(0, 200) }],
  ["a CA that is commented out", { ca: `${otherRoot.pem.trim().replace(/^/gm, "# ")}\n${root.pem}` }],
])("%s works on the client port, the AdminServer, in the client and in the chart", async (_, files) => {
  const { write, run, secure, server } = await started();
  const caFile = write("ca", files.ca ?? root.pem);
  const certFile = write("cert", files.cert ?? app.store);
  const keyFile = files.key === undefined ? certFile : write("key", files.key);
  const flags = `--ca ${caFile} --cert ${certFile} --key ${keyFile}`;
  expect(await run(`ls / ${flags}`)).toMatchObject({ code: 0, err: "" });
  expect((await run(`leader transfer ${flags}`)).err).toContain("The transfer did not succeed");
  await using zk = await connect(secure, { tls: { caFile, certFile, keyFile } });
  expect(await zk.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=app" });
  const { ca = root.pem, cert = app.store, key = cert } = files;
  await using inline = await connect(secure, { tls: { ca: [ca], cert, key } });
  expect(await inline.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=app" });
  const pod = localSeat(
    directoryWith(),
    `export MENAGERIE_CA=${caFile} MENAGERIE_CERT=${certFile} MENAGERIE_KEY=${keyFile}`,
  );
  const probe = `import("${CHART_PROBE}").then(({ srvr }) => srvr("127.0.0.1", ${server.secureClientPort})).then(console.log)`;
  expect(await succeeds(pod, `node --throw-deprecation -e '${probe}'`)).toContain("Mode: standalone");
});

test.each<[keyof Files, string, string | Buffer]>([
  ["ca", "is empty", ""],
  ["ca", "neither PEM", "\ufeff"],
  ["ca", "no certificate", keyOf(app)],
  ["ca", "number 1 is damaged", DAMAGED],
  ["ca", "number 2 is damaged", root.pem + DAMAGED],
  ["ca", "text before BEGIN", `DISABLED ${otherRoot.pem}${root.pem}`],
  ["ca", "PKCS#7", "-----BEGIN PKCS7-----\nMAA=\n-----END PKCS7-----\n"],
  ["cert", "no private key", app.pem],
  ["cert", "none of the certificates", keyOf(root) + app.pem],
  ["cert", "password", writePkcs12([appEntry], "s3cr3t", 1)],
])("--%s: the file is named with the cause, %s", async (flag, cause, contents) => {
  const { write, run, secure } = await started();
  const file = write("bad", contents);
  const message = expect.stringMatching(`${file} .*${cause}`);
  for (const command of ["ls /", "member list", "leader transfer", "rule list"])
    expect(await run(`${command} --${flag} ${file}`)).toMatchObject({ code: 2, err: message });
  expect(await run(`status --${flag} ${file}`)).toMatchObject({ code: 3, err: message });
  expect(await firstFailure(secure, { [`${flag}File`]: file })).toEqual(message);
});

test("every path of a file is kept", async () => {
  const { write } = await started();
  const crossSigned = buildCa("issuer", { issuer: otherRoot, keyOf: issuer }).pem;
  const { cert } = await clientTlsOf({ certFile: write("cert", app.store + crossSigned) });
  expect(cert).toBe(app.pem + issuer.pem + crossSigned);
});

test("a CA that is commented out is not trusted", async () => {
  const { write, secure } = await started();
  const tls = { caFile: write("ca", `${otherRoot.pem}#${root.pem}`), certFile: write("cert", app.store) };
  expect(await firstFailure(secure, tls)).toContain("unknown CA");
});

test("the CAs in pfx are not trusted, and the error says what to do", async () => {
  const { secure } = await started();
  const pfx = writePkcs12([entryOf(app, issuer, root)], "", 1);
  for (const tls of [{ pfx }, { pfx, ca: otherRoot.pem }])
    expect(await firstFailure(secure, tls)).toMatch(/unknown CA.*pass the servers' CA as ca/);
});

test("a PKCS#12 file that cannot be opened is named", async () => {
  const { write, secure } = await started();
  const pfxFile = write("pfx", writePkcs12([appEntry], "s3cr3t", 1));
  expect(await firstFailure(secure, { pfxFile })).toContain(
    `${pfxFile} cannot be used: the password is wrong`,
  );
});

test("a server's trust store may have CAs of an unknown algorithm", async () => {
  const { secure } = await started({ "ssl.trustStore.location": UNKNOWN + root.pem });
  await using zk = await connect(secure, { tls: { ca: root.pem, keyStore: Buffer.from(app.store) } });
  expect(zk.state).toBe("connected");
  const stranger = { ca: root.pem, keyStore: Buffer.from(build("stranger", { issuer: otherRoot }).store) };
  expect(await firstFailure(secure, stranger)).toContain("TLS handshake");
});

const clientAuth = extension(37, der.sequence(der.oidValue("1.3.6.1.5.5.7.3.2")));
const dialling = build("dialling", { issuer: root, extensions: [clientAuth] });
const accepting = build("accepting", { issuer: root, extensions: [EXTENSIONS.serverAuth] });

test.each([
  [dialling, accepting],
  [accepting, dialling],
])("of two keys, a member and a client take the one for the role (%#)", async (first, second) => {
  const files = { key: first.store + second.store, trust: root.pem };
  const { atServer, atClient } = await handshake(await side({}, files), await side({}, files));
  expect([atServer, atClient]).toEqual([
    expect.stringMatching(/^ok .*dialling/),
    expect.stringMatching(/^ok .*accepting/),
  ]);
  const { secure } = await started();
  await using zk = await connect(secure, { tls: { ca: root.pem, keyStore: Buffer.from(files.key) } });
  expect(await zk.whoAmI()).toContainEqual({ scheme: "x509", user: "CN=dialling" });
});

test("the first key that works is kept, and a renewed issuer replaces the expired one", async () => {
  const chainIn = async (store: string) =>
    (await readStores({ keyStore: { name: "", bytes: Buffer.from(store) } })).cert;
  expect(await chainIn(app.store + accepting.store)).toBe(app.pem + issuer.pem);
  const expiredFit = build("old", { issuer: root, days: EXPIRED });
  expect(await chainIn(expiredFit.store + dialling.store)).toBe(dialling.pem);
  const old = buildCa("issuer", { issuer: root, keyOf: issuer, days: EXPIRED });
  const oldRoot = buildCa("root", { keyOf: root, days: EXPIRED });
  const leaf = keyOf(app) + app.pem;
  expect(await chainIn(leaf + old.pem + issuer.pem + oldRoot.pem + root.pem)).toBe(
    app.pem + issuer.pem + root.pem,
  );
  expect(await chainIn(leaf + old.pem)).toBe(app.pem + old.pem);
});

const expired = build("expired", { issuer: root, days: EXPIRED });
const entryOf = ({ key, certificate }: Built, ...issuers: Built[]) => ({
  alias: certificate.subject,
  key: key.export({ type: "pkcs8", format: "der" }),
  chain: [certificate.raw, ...issuers.map((each) => each.certificate.raw)],
});

test.each([
  ["is only for servers", accepting, "CN=dialling"],
  ["has expired", expired, "CN=dialling"],
  ["works", build("first", { issuer: root }), "CN=first"],
])("if the first key %s, pfx and inline PEM take one that works", async (_, first, user) => {
  const { write, secure } = await started();
  const passphrase = "s3crét";
  const pfx = writePkcs12([entryOf(first, root), entryOf(dialling)], passphrase, 1);
  const both = first.store + dialling.store;
  for (const tls of [{ pfx }, { pfxFile: write("pfx", pfx) }, { cert: both, key: both }]) {
    await using zk = await connect(secure, { tls: { ...tls, ca: root.pem, passphrase } });
    expect(await zk.whoAmI()).toContainEqual({ scheme: "x509", user });
  }
});

test("an expired issuer before its renewal does no harm in pfx or in inline PEM", async () => {
  const { secure } = await started();
  const old = buildCa("issuer", { issuer: root, keyOf: issuer, days: EXPIRED });
  const pfx = writePkcs12([entryOf(app, old, issuer)], "", 1);
  for (const tls of [{ pfx }, { cert: app.pem + old.pem + issuer.pem, key: keyOf(app) }]) {
    await using zk = await connect(secure, { tls: { ...tls, ca: root.pem } });
    expect(zk.state).toBe("connected");
  }
});
