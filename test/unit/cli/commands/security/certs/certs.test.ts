import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  type CertsOptions,
  type CertsVerb,
  certs,
} from "../../../../../../src/cli/commands/security/certs/certs.ts";
import { CertificateFolders } from "../../../../../../src/tools/certs/certificate-folders.ts";
import { readStores } from "../../../../../../src/transport/tls/stores/read-store.ts";
import { directoryWith } from "../../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../../support/cli/run-menagerie.ts";
import { replace } from "../../../../../support/replace.ts";

const DAY_MS = 86_400_000;
const NOW = Date.UTC(2030, 0, 1);

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "menagerie-certs-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Runs the command, which must succeed, and returns its output. */
function run(
  verb: CertsVerb,
  args: readonly string[] = [],
  options: Partial<CertsOptions> = {},
  nowMs = NOW,
) {
  const { out, err, code } = attempt(verb, args, options, nowMs);
  expect({ err, code }).toEqual({ err: "", code: 0 });
  return out;
}

function attempt(verb: CertsVerb, args: readonly string[], options: Partial<CertsOptions> = {}, nowMs = NOW) {
  let out = "";
  let err = "";
  const output = { out: (text: string) => void (out += text), err: (text: string) => void (err += text) };
  const code = certs(verb, args, { dir: join(directory, "certs"), ...options }, output, nowMs);
  return { out: out.replaceAll(directory, "DIR"), err: err.replaceAll(directory, "DIR"), code };
}

const path = (...names: string[]): string => join(directory, "certs", ...names);
const read = (...names: string[]): string => readFileSync(path(...names), "utf8");

/** The contents of all files below the directory. */
function everything(): Record<string, string> {
  const files = (readdirSync(directory, { recursive: true }) as string[]).filter((file) =>
    statSync(join(directory, file)).isFile(),
  );
  return Object.fromEntries(files.map((file) => [file, readFileSync(join(directory, file), "latin1")]));
}

describe("menagerie certs", () => {
  it("creates stores in three formats with the same contents, which openssl trusts", async () => {
    run("init", [], { name: "Zoo" });
    run("server", ["zk1.example.com", "*.zk.example.com", "10.0.0.1", "2001:db8::1"]);
    run("client", ["alice"]);
    for (const name of ["zk1.example.com", "alice"]) {
      const password = read(name, "password").trimEnd();
      const contents = await Promise.all(
        ["pem", "p12", "jks"].map((format) => {
          const store = (kind: string) => ({
            name: kind,
            bytes: readFileSync(path(name, `${kind}.${format}`)),
            password: format === "pem" ? "" : password,
          });
          return readStores({ keyStore: store("keystore"), trustStore: store("truststore") });
        }),
      );
      expect(contents[1]).toEqual(contents[0]);
      expect(contents[2]).toEqual(contents[0]);
      expect(contents[0]!.ca).toEqual([read("authority", "certificate.pem")]);
      // openssl verifies against the real clock.
      const args = ["verify", "-x509_strict", "-attime", String(NOW / 1000), "-purpose"];
      const purposes = name === "alice" ? ["sslclient"] : ["sslserver", "sslclient"];
      for (const purpose of purposes)
        execFileSync("openssl", [
          ...args,
          purpose,
          "-CAfile",
          path("authority", "certificate.pem"),
          path(name, "keystore.pem"),
        ]);
    }
    const server = new X509Certificate(read("zk1.example.com", "keystore.pem"));
    expect(server.issuer).toBe("CN=Zoo");
    for (const host of ["zk1.example.com", "a.zk.example.com"]) expect(server.checkHost(host)).toBeDefined();
    for (const address of ["10.0.0.1", "2001:db8::1"]) expect(server.checkIP(address)).toBeDefined();
    expect(server.checkHost("zk2.example.com")).toBeUndefined();
  });

  it.skipIf(process.platform === "win32")("makes a key readable only by its owner", () => {
    run("init");
    run("client", ["alice"]);
    run("renew", ["alice"]);
    for (const name of readdirSync(directory, { recursive: true }) as string[]) {
      const { mode } = statSync(join(directory, name));
      expect({ name, ofOthers: mode & 0o077 }).toEqual({ name, ofOthers: 0 });
    }
  });

  it("overwrites nothing, and leaves no partial results", () => {
    run("init");
    run("server", ["zk1"]);
    const before = everything();
    expect(attempt("init", [])).toEqual({
      code: 2,
      out: "",
      err: "DIR/certs/authority already exists, and was not changed\n",
    });
    for (const verb of ["server", "client"] as const)
      expect(attempt(verb, ["zk1"]).err).toMatch(/certs\/zk1 already exists/);
    expect(everything()).toEqual(before);
  });

  it("prints the configuration lines, also later and for another location", () => {
    run("init");
    const messages = run("server", ["zk1"]);
    expect(messages).toContain("ssl.keyStore.location=DIR/certs/zk1/keystore.pem\n");
    expect(run("list", ["zk1"])).toBe(messages);
    expect(run("list", ["zk1"], { at: "/etc/zk/" })).toContain(
      "ssl.keyStore.location=/etc/zk/keystore.pem\n",
    );
    run("server", ["2001:db8::1"]);
    expect(run("client", ["alice"])).toContain('connect("[2001:DB8:0:0:0:0:0:1]:2281,zk1:2281", { tls })');
  });

  it("lists the certificates with their expiry dates", () => {
    run("init");
    run("server", ["zk1", "10.0.0.1"]);
    run("client", ["alice"], { days: "10" });
    run("client", ["bob"], { days: "20" });
    expect(run("list", [], {}, NOW + 15 * DAY_MS)).toBe(
      [
        "NAME       FOR     UNTIL                HOSTS",
        "authority          2039-12-30",
        "alice      client  2030-01-11  expired",
        "bob        client  2030-01-21  due",
        "zk1        server  2031-01-01           zk1 10.0.0.1",
        "",
      ].join("\n"),
    );
  });
});

describe("menagerie certs renew", () => {
  const certificateOf = (name: string) => new X509Certificate(read(name, "keystore.pem"));

  it("renews certificates that are due with the same hosts, lifetime, keys and passwords", () => {
    run("init");
    run("server", ["zk1", "10.0.0.1"], { days: "90" });
    run("client", ["alice"]);
    const old = certificateOf("zk1");
    const alice = read("alice", "keystore.pem");
    const password = read("zk1", "password");
    expect(run("renew", [], {}, NOW + 59 * DAY_MS)).toBe("No certificate is due.\n");
    const laterMs = NOW + 61 * DAY_MS;
    expect(run("renew", [], {}, laterMs)).toMatch(/^zk1: valid until 2030-06-01\nCopy the new files/);
    const renewed = certificateOf("zk1");
    expect(Date.parse(renewed.validTo)).toBe(laterMs + 90 * DAY_MS);
    expect(renewed.subjectAltName).toBe(old.subjectAltName);
    expect(renewed.publicKey.equals(old.publicKey)).toBe(true);
    expect(renewed.serialNumber).not.toBe(old.serialNumber);
    expect(read("zk1", "password")).toBe(password);
    expect(read("alice", "keystore.pem")).toBe(alice);
  });

  it("renews all certificates with the CA, and old and new files stay compatible", () => {
    run("init", [], { days: "30" });
    run("client", ["alice"]);
    const old = certificateOf("alice");
    const oldCa = new X509Certificate(read("alice", "truststore.pem"));
    // No certificate is valid for longer than the CA's.
    expect(old.validTo).toBe(oldCa.validTo);
    run("renew", ["authority"], { days: "300" });
    const testCa = new X509Certificate(read("alice", "truststore.pem"));
    expect(Date.parse(testCa.validTo)).toBe(NOW + 300 * DAY_MS);
    for (const certificate of [old, certificateOf("alice")]) {
      for (const issuer of [oldCa, testCa]) {
        expect(certificate.checkIssued(issuer)).toBe(true);
        expect(certificate.verify(issuer.publicKey)).toBe(true);
      }
    }
  });
});

it("one damaged file does not block the other certificates", () => {
  run("init");
  for (const name of ["alice", "bob", "carol"]) run("client", [name]);
  writeFileSync(path("bob", "keystore.pem"), "nonsense");
  const listed = attempt("list", []);
  expect(listed.out).toMatch(/^alice .*\ncarol /m);
  const renewed = attempt("renew", [], {}, NOW + 300 * DAY_MS);
  expect(renewed.out).toMatch(/^alice: valid .*\ncarol: valid .*\nCopy/);
  for (const { err, code } of [listed, renewed]) {
    expect(err).toMatch(/^no key with its certificate .*bob/);
    expect(code).toBe(2);
  }
});

describe("menagerie certs rejects with a reason", () => {
  it.each([
    ["server", ["zk1"], {}, /there is no CA in DIR\/certs: make one with `menagerie certs init`/],
    ["list", [], {}, /there is no CA/],
    ["init", [], { days: "0" }, /--days is "0": it must be 1 to 36500/],
    ["init", [], { name: "" }, /--name must have 1 to 64 characters/],
    ["init", [], { dir: "" }, /--dir is empty/],
  ] as const)("without a CA: %s %j %j", (verb, args, options, message) => {
    const { err, code } = attempt(verb, args, options);
    expect(err).toMatch(message);
    expect(code).toBe(2);
    expect(existsSync(path())).toBe(false);
  });

  it.each([
    ["server", ["zk1:2181"], /"zk1:2181" is neither a host name nor an address/],
    ["server", ["10.0.0.256"], /neither/],
    ["server", ["zk1", "a b"], /neither/],
    ["server", ["../zk1"], /neither/],
    ["server", ["*.zk"], /is for many servers: name one of them first/],
    ["client", ["../alice"], /"\.\.\/alice" cannot be the name of a client/],
    ["client", [""], /cannot be the name/],
    ["client", ["authority"], /authority already exists/],
    ["renew", ["bob"], /there is no certificate for bob in DIR\/certs: `menagerie certs list`/],
    [
      "renew",
      ["damaged"],
      /no key with its certificate can be read from DIR\/certs\/damaged\/keystore.pem: /,
    ],
  ] as const)("%s %j", (verb, args, message) => {
    run("init");
    run("client", ["damaged"]);
    writeFileSync(path("damaged", "keystore.pem"), "nonsense");
    const before = everything();
    const { err, code } = attempt(verb, args);
    expect(err).toMatch(message);
    expect(code).toBe(2);
    expect(everything()).toEqual(before);
  });
});

async function authority(...flags: string[]) {
  const dir = directoryWith();
  const run = (...args: string[]) => runMenagerie(["certs", ...args, "--dir", dir]);
  expect((await run("init", ...flags)).code).toBe(0);
  return { dir, run };
}

it("a CA of the longest lifetime signs an IPv6 address with a further wildcard name", async () => {
  const { run } = await authority("--days", "36500");
  expect((await run("server", "::1", "*.zk.invalid")).code).toBe(0);
  expect((await run("client", "ann")).out).toContain('connect("[0:0:0:0:0:0:0:1]:2281"');
});

it("a revocation fails if the key is neither readable nor recorded", async () => {
  const { run } = await authority();
  for (const name of ["ann", "bob"]) await run("client", name);
  replace(CertificateFolders.prototype, "recordHolders", () => ["bob"]);
  expect(await run("revoke", "ann", "bob")).toEqual({
    code: 2,
    out: expect.stringMatching(/^ann: revoked\nCopy/),
    err: expect.stringContaining("bob cannot be read"),
  });
});
