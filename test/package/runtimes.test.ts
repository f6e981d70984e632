import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createServer, type TlsOptions } from "node:tls";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { installCached } from "../../scripts/install-cached.mjs";
import { extension } from "../../src/tools/certs/new-certificate.ts";
import { partsOf, readAsn1 } from "../../src/transport/tls/stores/asn1.ts";
import * as der from "../../src/transport/tls/stores/asn1-write.ts";
import {
  type Built,
  build,
  buildCa,
  type CertificateSpec,
  EXPIRED,
  EXTENSIONS,
} from "../support/security/certificate-builder.ts";
import { secureServer, testCa } from "../support/security/secure-server.ts";
import { badKeyStores, TestCa } from "../support/security/test-ca.ts";
import { Project } from "./support/project.ts";
import { run } from "./support/run.ts";

const { platform, arch } = process;
const SUFFIX = platform === "win32" ? ".exe" : "";

/** The vendors' official packages, which contain the executables. */
const RUNTIMES = {
  Bun: {
    name: `@oven/bun-${platform === "win32" ? "windows" : platform}-${arch === "arm64" ? "aarch64" : arch}`,
    version: "1.5.0",
    command: [`bin/bun${SUFFIX}`, "--no-install"],
  },
  Deno: {
    name: `@deno/${platform}-${arch}${platform === "linux" ? "-glibc" : ""}`,
    version: "2.9.6",
    command: [`deno${SUFFIX}`, "run", "--allow-all", "--node-modules-dir=manual"],
  },
};

let project: Project;

beforeAll(async () => {
  project = await Project.create();
  await project.install(inject("place").tarball);
  for (const name of ["runtimes.mjs", "handshakes.mjs"])
    await project.copy(join(import.meta.dirname, "programs", name), name);
  await project.write("ca.pem", testCa.pem);
  await project.write("client.pem", testCa.issue("client"));
  await project.write("other-ca.pem", new TestCa("Other CA").pem);
});
afterAll(() => project.remove());

function runOn(runtime: string, ...program: string[]): Promise<string> {
  const { name, version, command } = RUNTIMES[runtime as keyof typeof RUNTIMES];
  const [executable, ...args] = command;
  const directory = join(installCached(runtime.toLowerCase(), { [name]: version }), "node_modules", name);
  return run(join(directory, executable!), [...args, ...program], {
    cwd: project.directory,
    env: { DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1" },
  });
}

/** Unlike our servers, this one presents any certificate. It closes each connection at its first data. */
async function tlsServer(store: string, options: TlsOptions = {}): Promise<number> {
  const server = createServer(
    { key: store, cert: store, ciphers: "DEFAULT:@SECLEVEL=0", ...options },
    (socket) => socket.on("error", () => {}).once("data", () => socket.end(Buffer.from([0, 0, 0, 1, 0]))),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** The key store of a server that has copied a certificate, and has only the public half of its key. */
function withWrongKey({ key, pem }: Built): string {
  const bytes = key.export({ type: "sec1", format: "der" });
  bytes[20]! ^= 1;
  const wrong = createPrivateKey({ key: bytes, type: "sec1", format: "der" });
  return wrong.export({ type: "sec1", format: "pem" }) + pem;
}

/** Deno's library can parse neither of these, so Deno skips checks. */
const since1960 = (fields: Buffer[]) =>
  fields.with(4, der.sequence(der.time(Date.UTC(1960)), der.time(Date.UTC(2100))));
const withUniqueId = (fields: Buffer[]) => fields.toSpliced(7, 0, der.taggedBytes(2, Buffer.of(0, 1)));

/** An ordinary certificate, changed outside its signed part: the signature's last bit, a zero, is declared unused. */
function withUnusedBit(issuer: Built): Built {
  const built = build("server", { issuer });
  const raw = Buffer.from(built.certificate.raw);
  if (raw.at(-1)! & 1) return withUnusedBit(issuer);
  partsOf(readAsn1(raw))[2]!.content[0] = 1;
  return { ...built, pem: new X509Certificate(raw).toString() };
}

test.each([
  ["--cert", ["--cert=root.pem"]],
  ["--cert", ["--cert=root.pem", "--deny-sys"]],
  ["setDefaultCACertificates", []],
  ["setDefaultCACertificates", ["--deny-sys"]],
])("Deno verifies with the CAs of %s, given %j", async (source, flags) => {
  const root = buildCa("Root", { hash: "sha1" });
  const forger = buildCa("Root");
  const serving = async (issuer: Built, spec: CertificateSpec = {}, unused = "") => ({
    port: await tlsServer(build("localhost", { issuer, ...spec }).store + unused),
  });
  const valid = await serving(buildCa("Intermediate", { issuer: root }));
  const accepted = { valid, "valid again": valid, "with its root": await serving(root, {}, root.pem) };
  const forged = await serving(forger);
  const oldCa = buildCa("Old", { issuer: forger, version: 1 });
  const rejected = {
    forged,
    "forged again": forged,
    "version 1": await serving(forger, { version: 1 }),
    "CA of version 1": await serving(oldCa),
    "CA at the end of a long chain": await serving({
      ...oldCa,
      intermediates: build("Unused").pem.repeat(10) + oldCa.pem,
    }),
    "CA with a unique id": await serving(buildCa("CA", { issuer: forger, edit: withUniqueId })),
    "early date": await serving(forger, { edit: since1960 }),
    "large path length": await serving(
      build("CA", { issuer: forger, extensions: [extension(19, der.sequence(der.TRUE, der.integer(256)))] }),
    ),
    "CA for lists only": await serving(buildCa("CA", { issuer: root, extensions: [EXTENSIONS.onlyCrlSign] })),
  };
  const defaultCa = source === "--cert" ? undefined : root.pem;
  await project.write("root.pem", root.pem);
  await project.write("cases.json", JSON.stringify({ defaultCa, cases: { ...accepted, ...rejected } }));
  expect(JSON.parse(await runOn("Deno", ...flags, "handshakes.mjs"))).toEqual(Object.keys(accepted));
});

test.each(Object.keys(RUNTIMES))("%s accepts only the handshakes that Node.js accepts", async (runtime) => {
  const root = buildCa("Root");
  const below = (spec: Parameters<typeof buildCa>[1]) =>
    build("server", { issuer: buildCa("Intermediate", { issuer: root, ...spec }) }).store;
  const [one, other] = [buildCa("One"), buildCa("Other")];
  const crossSigned = [
    buildCa("One", { keyOf: one, issuer: other }),
    buildCa("Other", { keyOf: other, issuer: one }),
  ];
  const aes128 = await tlsServer(below({}), { ciphers: "TLS_AES_128_GCM_SHA256" });
  const trusting = async (issuer: Built) => ({
    port: await tlsServer(build("server", { issuer }).store),
    ca: issuer.pem,
  });
  const sha1Ca = buildCa("Root", { keyOf: root, issuer: one, hash: "sha1" });
  const forger = buildCa("Root");
  const constrained = async (list: 0 | 1, base: Buffer, host: string | Buffer, name = "server") => {
    const extensions = [extension(30, der.sequence(der.tagged(list, der.sequence(base))), der.TRUE)];
    const issuer = buildCa("Constrained", { issuer: root, extensions });
    return { port: await tlsServer(build(name, { issuer, host, edit: since1960 }).store), server: "anyName" };
  };
  const domain = der.taggedBytes(2, Buffer.from("example.test"));
  const network = der.taggedBytes(7, Buffer.of(127, 0, 0, 0, 255, 255, 255, 0));
  const p521 = buildCa("P-521", { curve: "P-521" });
  const accepted = {
    "P-521 with SHA-256": await trusting(p521),
    "permitted name": await constrained(0, domain, "zk.Example.test"),
    "permitted address": await constrained(0, network, Buffer.of(127, 0, 0, 1)),
    "name that is not excluded": await constrained(1, domain, "localhost"),
    "unused SHA-1 certificate": { port: await tlsServer(below({}) + sha1Ca.pem) },
    "trusted SHA-1 intermediate": { ...(await trusting(sha1Ca)), trustStore: sha1Ca.pem },
    "issuing CA without its root": await trusting(buildCa("Issuing", { issuer: root })),
    "extended key usage": { port: await tlsServer(below({ extensions: [EXTENSIONS.serverAuth] })) },
    "root of version 1": await trusting(buildCa("Old", { version: 1 })),
    valid: { port: await tlsServer(below({})) },
    "listed suite": { port: aes128, cipherSuites: ["TLS_AES_128_GCM_SHA256"] },
    "cross-signed CAs": {
      port: await tlsServer(build("server", { issuer: one }).store),
      ca: [one, other, ...crossSigned].map(({ pem }) => pem).join(""),
    },
  };
  const rejected = {
    "forged P-521": {
      port: await tlsServer(
        build("server", { issuer: buildCa("P-521", { curve: "P-521" }), edit: since1960 }).store,
      ),
      ca: p521.pem,
    },
    "name that is not permitted": await constrained(0, domain, "otherexample.test"),
    "address that is not permitted": await constrained(0, network, Buffer.of(127, 0, 1, 1)),
    "common name that is not permitted": await constrained(0, domain, Buffer.of(127, 0, 0, 1), "other.test"),
    "excluded name": await constrained(1, domain, "example.test"),
    "unknown critical extension": {
      port: await tlsServer(
        build("server", {
          issuer: buildCa("CA", { issuer: root, extensions: [EXTENSIONS.unknownCritical] }),
          edit: since1960,
        }).store,
      ),
    },
    "copied with a unique id": {
      port: await tlsServer(withWrongKey(build("server", { issuer: root, edit: withUniqueId }))),
    },
    "copied with another encoding": { port: await tlsServer(withWrongKey(withUnusedBit(root))) },
    "forged version 1": { port: await tlsServer(build("localhost", { issuer: forger, version: 1 }).store) },
    "forged CA of version 1": { port: await tlsServer(below({ issuer: forger, version: 1 })) },
    "copied version 1": {
      port: await tlsServer(withWrongKey(build("localhost", { issuer: root, version: 1 }))),
    },
    "copied version 2": {
      port: await tlsServer(withWrongKey(build("localhost", { issuer: root, version: 2 }))),
    },
    "sibling CA": { port: await tlsServer(below({})), ca: buildCa("Sibling", { issuer: root }).pem },
    "issuer that is no CA": await trusting(build("Peer")),
    "expired root": await trusting(buildCa("Expired", { days: EXPIRED })),
    "key for lists only": {
      port: await tlsServer(build("server", { issuer: root, extensions: [EXTENSIONS.onlyCrlSign] }).store),
    },
    "SHA-1 beside cross-signed CAs": {
      port: await tlsServer(below({ hash: "sha1" })),
      trustStore: crossSigned.map(({ pem }) => pem).join(""),
    },
    "unlisted suite": { port: aes128, cipherSuites: ["TLS_AES_256_GCM_SHA384"] },
    "SHA-1": { port: await tlsServer(build("server", { issuer: root, hash: "sha1" }).store) },
    "short key": { port: await tlsServer(below({ rsaBits: 768 })) },
    "CA for lists only": { port: await tlsServer(below({ extensions: [EXTENSIONS.onlyCrlSign] })) },
  };
  await project.write("cases.json", JSON.stringify({ ca: root.pem, cases: { ...accepted, ...rejected } }));
  expect(JSON.parse(await runOn(runtime, "handshakes.mjs"))).toEqual(Object.keys(accepted));
});

test("Node.js connects with a trust store of two CAs that have signed each other", async () => {
  const [one, other] = [buildCa("One"), buildCa("Other")];
  const trustStore =
    buildCa("One", { keyOf: one, issuer: other }).pem + buildCa("Other", { keyOf: other, issuer: one }).pem;
  const port = await tlsServer(build("server", { issuer: one }).store);
  await project.write("cases.json", JSON.stringify({ cases: { valid: { port, trustStore } } }));
  const args = ["--max-old-space-size=100", "handshakes.mjs"];
  expect(JSON.parse(await run(process.execPath, args, { cwd: project.directory }))).toEqual(["valid"]);
});

test.each(Object.keys(RUNTIMES))("the client, TLS, recipes and test servers work on %s", async (runtime) => {
  const { plain, secure } = await secureServer();
  const bad = badKeyStores(testCa);
  await project.write("crl.pem", testCa.revocationList([bad.revoked.pem]));
  const invalid = await Promise.all(
    Object.values(bad).map(
      async ({ pem }) => (await secureServer({}, { "ssl.keyStore.location": pem })).secure,
    ),
  );
  const output = await runOn(runtime, "runtimes.mjs", plain, secure, ...invalid);
  expect(output).toBe("/plain\n/tls\n/server\n/ensemble\n");
});
