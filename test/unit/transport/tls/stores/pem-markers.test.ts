import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { withNamedFiles } from "../../../../../src/transport/dialling/named-files.ts";
import { certificatesIn } from "../../../../../src/transport/dialling/runtime-anchors.ts";
import { clientTlsOf } from "../../../../../src/transport/dialling/tls-source.ts";
import { blockStarts } from "../../../../../src/transport/tls/stores/pem-markers.ts";
import { readStores } from "../../../../../src/transport/tls/stores/read-store.ts";
import { TestCa } from "../../../../support/security/test-ca.ts";
import { crl, side, testCa } from "../../../../support/security/tls-sides.ts";

const [a, b, c] = ["a", "b", "c"].map((name) => new TestCa(name).pem) as [string, string, string];
const prefixed = (mark: string, pem: string): string => pem.replace(/^(?=.)/gm, mark);
const namesOf = (all: X509Certificate[]): string => all.map(({ subject }) => subject.at(-1)).join("");

async function ofClient(ca: string, caFile?: string): Promise<string> {
  const opened = await withNamedFiles(caFile === undefined ? { ca } : { ca: Buffer.from(ca), caFile });
  return namesOf(certificatesIn(opened.ca as string));
}

test.each<[what: string, bundle: string, server: string, client: string, warns?: boolean]>([
  ...["#", "# ", "  # ", ";", "//"].flatMap((mark): [string, string, string, string][] => [
    [`"${mark}" before every line`, prefixed(mark, a) + b, "b", "b"],
    [`"${mark}" before BEGIN`, a + mark + b + c, "ac", "ac"],
  ]),
  ["a comment that quotes the BEGIN line", `# begins with -----BEGIN CERTIFICATE-----\n${a}`, "a", "a"],
  ["a comment that quotes the END line", `${a}# ends with -----END CERTIFICATE-----\n`, "a", "a"],
  ["a comment after a joined block", `${a.trim()} # ${b}${c}`, "ac", "ac"],
  ["two joined blocks in a comment", prefixed("# ", a.trim() + b) + c, "c", "c"],
  ["comments above the blocks", `# a\n${a}\nsubject=b\n${b}`, "ab", "ab"],
  ["a comment and CR LF", (prefixed("#", a) + b).replaceAll("\n", "\r\n"), "b", "b"],
  ["a word before BEGIN", `DISABLED ${a}${b}`, "ab", "b", true],
  ["a word among indented blocks", prefixed("  ", `DISABLED ${a}${b}`), "ab", "b", true],
  ["one indented block", a + prefixed(" ", b), "ab", "a"],
  ["only indented blocks", prefixed("    ", a + b), "ab", "ab"],
  ["indentation after the first line", prefixed("  ", a + b).trim(), "ab", "ab"],
  ["joined blocks", a + b.trim() + c, "abc", "abc"],
  ["blocks that are joined by a space", `${a.trim()} ${b}`, "ab", "ab"],
  ["spaces for line ends", (a + b).replaceAll("\n", " "), "ab", "ab"],
  ["quotation marks", `"${a}${b.trim()}"`, "ab", "b", true],
])("a bundle with %s", async (_, bundle, server, client, warns = false) => {
  const { ca } = await readStores({ trustStore: { name: "trust", bytes: Buffer.from(bundle) } });
  expect(namesOf(ca!.map((pem) => new X509Certificate(pem)))).toBe(server);
  expect([await ofClient(bundle), await ofClient(bundle, "ca.pem")]).toEqual([client, client]);
  const { lines } = await side({}, { trust: bundle });
  expect(lines).toEqual(warns ? [expect.stringContaining("trust line 1 has text before BEGIN")] : []);
  // A renewed file must not be taken for an incomplete one.
  await clientTlsOf({ load: async () => ({ ca: bundle }) });
});

test.each(["# ", "DISABLED "])("a client whose only CA is behind %j trusts nothing", async (mark) => {
  expect(await ofClient(mark + a)).toBe("");
  await expect(ofClient(mark + a, "ca.pem")).rejects.toThrow(
    "ca.pem cannot be used: there is no certificate",
  );
});

test("slashes in base64 are no comment mark", () => {
  const block = "-----BEGIN X----- //8= -----END X-----";
  expect(blockStarts(`${block} ${block}`)).toHaveLength(2);
});

test("a client ignores a comment line within a block, unless OpenSSL can use what precedes that block", async () => {
  const annotated = b.replace("\n", "\n# a note\n");
  expect(await ofClient(annotated + c, "ca.pem")).toBe("bc");
  expect(await withNamedFiles({ ca: a + annotated })).toEqual({ ca: a + annotated });
});

test("a server warns of a revocation list behind a comment mark", async () => {
  const older = testCa.revocationList([]);
  const settings = { checksCrl: true, crlLocation: "crl" };
  expect((await side(settings, { crl: older + crl })).lines).toEqual([]);
  expect((await side(settings, { crl: `# no line end${crl}${older}` })).lines).toEqual([
    expect.stringContaining("crl line 1 has a revocation list behind a comment mark"),
  ]);
});
