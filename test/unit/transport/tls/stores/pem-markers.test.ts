import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { withNamedFiles } from "../../../../../src/transport/dialling/named-files.ts";
import { certificatesIn } from "../../../../../src/transport/dialling/runtime-anchors.ts";
import { clientTlsOf } from "../../../../../src/transport/dialling/tls-source.ts";
import * as der from "../../../../../src/transport/tls/stores/asn1-write.ts";
import { blockStarts } from "../../../../../src/transport/tls/stores/pem-markers.ts";
import { readStores } from "../../../../../src/transport/tls/stores/read-store.ts";
import { TestCa } from "../../../../support/security/test-ca.ts";
import { crl, side, testCa } from "../../../../support/security/tls-sides.ts";

const [a, b, c] = ["a", "b", "c"].map((name) => new TestCa(name).pem) as [string, string, string];
const prefixed = (mark: string, pem: string): string => pem.replace(/^(?=.)/gm, mark);
const namesOf = (all: X509Certificate[]): string => all.map(({ subject }) => subject.at(-1)).join("");

const SERVERS = der.oidValue("1.3.6.1.5.5.7.3.1");
const MAIL = der.oidValue("1.3.6.1.5.5.7.3.4");

/** The certificate as `openssl x509 -addtrust` or `-addreject` writes it. */
function withSettings(pem: string, ...settings: Buffer[]): string {
  const body = Buffer.concat([new X509Certificate(pem).raw, der.sequence(...settings)]).toString("base64");
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${body.match(/.{1,64}/g)!.join("\n")}\n-----END TRUSTED CERTIFICATE-----\n`;
}

async function ofClient(ca: string, caFile?: string): Promise<string> {
  const opened = await withNamedFiles(caFile === undefined ? { ca } : { ca: Buffer.from(ca), caFile });
  return namesOf(certificatesIn(opened.ca as string));
}

test.each<[what: string, bundle: string, trusted: string]>([
  ...["#", "# ", "  # ", ";", "//"].flatMap((mark): [string, string, string][] => [
    [`"${mark}" before every line`, prefixed(mark, a) + b, "b"],
    [`"${mark}" before BEGIN`, a + mark + b + c, "ac"],
  ]),
  ["a comment that quotes the BEGIN line", `# begins with -----BEGIN CERTIFICATE-----\n${a}`, "a"],
  ["a comment that quotes the END line", `${a}# ends with -----END CERTIFICATE-----\n`, "a"],
  ["a comment after a joined block", `${a.trim()} # ${b}${c}`, "ac"],
  ["two joined blocks in a comment", prefixed("# ", a.trim() + b) + c, "c"],
  ["comments above the blocks", `# a\n${a}\nsubject=b\n${b}`, "ab"],
  ["a comment and CR LF", (prefixed("#", a) + b).replaceAll("\n", "\r\n"), "b"],
  ["only indented blocks", prefixed("    ", a + b), "ab"],
  ["indentation after the first line", prefixed("  ", a + b).trim(), "ab"],
  ["joined blocks", a + b.trim() + c, "abc"],
  ["blocks that are joined by a space", `${a.trim()} ${b}`, "ab"],
  ["spaces for line ends", (a + b).replaceAll("\n", " "), "ab"],
  ["a byte order mark before each block", `\ufeff${a}\ufeff${b}`, "ab"],
  [
    "trust settings that allow servers",
    a + withSettings(b, der.sequence(SERVERS), der.tagged(0, MAIL)),
    "ab",
  ],
])("servers and clients trust the same CAs of a bundle with %s", async (_, bundle, trusted) => {
  const { ca } = await readStores({ trustStore: { name: "trust", bytes: Buffer.from(bundle) } });
  expect(namesOf(ca!.map((pem) => new X509Certificate(pem)))).toBe(trusted);
  expect([await ofClient(bundle), await ofClient(bundle, "ca.pem")]).toEqual([trusted, trusted]);
  expect((await side({}, { trust: bundle })).lines).toEqual([]);
  // A renewed file must not be taken for an incomplete one.
  await clientTlsOf({ load: async () => ({ ca: bundle }) });
});

test.each<[what: string, bundle: string, problem: string]>([
  ["a word before BEGIN", `DISABLED ${a}${b}`, "its line 1 has text before BEGIN"],
  ["a word among indented blocks", prefixed("  ", `DISABLED ${a}${b}`), "its line 1 has text before BEGIN"],
  ["quotation marks", `"${a}${b.trim()}"`, "its line 1 has text before BEGIN"],
  ["a block that is quoted in a note", `note\n${prefixed("> ", a)}${b}`, "its line 2 has text before BEGIN"],
  ["one indented block", prefixed(" ", a) + b, "its line 1 is indented"],
  ["its only CA in a comment", `# ${a}`, "there is no certificate"],
  ["a damaged CA", a + b.replace(/\n.{20}/, "\n") + c, "its certificate number 2 is damaged"],
  ["a comment within a block", a + b.replace("\n", "\n# a note\n"), "its certificate number 2 is damaged"],
  [
    "a CA that is rejected for servers",
    a + withSettings(b, der.tagged(0, SERVERS)),
    "its certificate number 2 has OpenSSL's",
  ],
  [
    "a rejected CA whose label lacks TRUSTED",
    a + withSettings(b, der.tagged(0, SERVERS)).replaceAll("TRUSTED ", ""),
    "its certificate number 2 has OpenSSL's",
  ],
  [
    "a CA that is trusted only for mail",
    withSettings(a, der.sequence(MAIL)),
    "its certificate number 1 has OpenSSL's",
  ],
])("servers and clients reject a bundle with %s", async (_, bundle, problem) => {
  await expect(side({}, { trust: bundle })).rejects.toThrow(`trust cannot be used: ${problem}`);
  await expect(ofClient(bundle)).rejects.toThrow(`ca cannot be used: ${problem}`);
  await expect(ofClient(bundle, "ca.pem")).rejects.toThrow(`ca.pem cannot be used: ${problem}`);
  await expect(clientTlsOf({ trustStore: Buffer.from(bundle) })).rejects.toThrow(problem);
});

test("the rule also applies to keys and revocation lists", async () => {
  const problem = "cannot be used: its line 1 has text before BEGIN";
  const store = `OLD ${testCa.issue("client")}`;
  await expect(side({}, { key: store })).rejects.toThrow(problem);
  await expect(clientTlsOf({ cert: store, key: store })).rejects.toThrow(problem);
  await expect(side({ checksCrl: true, crlLocation: "crl" }, { crl: `OLD ${crl}` })).rejects.toThrow(problem);
  await expect(clientTlsOf({ ca: a, crl: `OLD ${crl}` })).rejects.toThrow(problem);
});

test("slashes in base64 are no comment mark", () => {
  const block = "-----BEGIN X----- //8= -----END X-----";
  expect(blockStarts(`${block} ${block}`)).toHaveLength(2);
});

test("a server warns of a revocation list behind a comment mark", async () => {
  const older = testCa.revocationList([]);
  const settings = { checksCrl: true, crlLocation: "crl" };
  expect((await side(settings, { crl: older + crl })).lines).toEqual([]);
  expect((await side(settings, { crl: `# no line end${crl}${older}` })).lines).toEqual([
    expect.stringContaining("crl line 1 has a revocation list behind a comment mark"),
  ]);
});

test("the error for a damaged certificate names the next step", async () => {
  await expect(ofClient(a + b.replace(/\n.{64}/, ""))).rejects.toThrow("Replace that block, or delete it");
});
