import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { fromBase64, fromHex, toBase64 } from "../../../../dashboard-ui/values/bytes.ts";
import { decompress } from "../../../../dashboard-ui/values/decompress.ts";
import { bytesOfDraft, draftOf } from "../../../../dashboard-ui/values/draft.ts";
import { indentJson, indentXml } from "../../../../dashboard-ui/values/indent.ts";
import { javaStrings } from "../../../../dashboard-ui/values/java-strings.ts";
import { timeSlots, valuesIn } from "../../../../dashboard-ui/values/series.ts";
import { viewsOf } from "../../../../dashboard-ui/values/views.ts";
import { exportLines, readExport } from "../../../../src/actions/export/export-file.ts";

test("any bytes can be viewed, and pass through the editor unchanged", async () => {
  const texts = fc
    .array(fc.constantFrom("\r", "\n", "\r\n", "\ufeff", "\0", "ü", "<a>", "{"))
    .map((parts) => new TextEncoder().encode(parts.join("")));
  await fc.assert(
    fc.property(fc.oneof(texts, fc.uint8Array()), (bytes) => {
      for (const view of viewsOf(bytes)) view.text();
      const { form, text } = draftOf(bytes);
      const inTextField = text.replace(/\r\n?/g, "\n");
      expect(fromBase64(toBase64(bytesOfDraft({ form, text: inTextField })))).toEqual(bytes);
    }),
  );
  expect(() => fromHex("00\n0g")).toThrow('"g" in line 2');
  expect(() => fromHex("abc")).toThrow("left over");
});

test("indenting changes only white space", async () => {
  await fc.assert(
    fc.property(
      fc.jsonValue({ maxDepth: 5 }),
      (value) => indentJson(JSON.stringify(value)) === JSON.stringify(value, null, 2),
    ),
  );
  expect(indentJson("[9007199254740993,1.0]")).toBe("[\n  9007199254740993,\n  1.0\n]");
  expect(indentXml("<?xml?><a><!-- <x> --><b c='1'>t</b><d><e/></d></a>")).toBe(
    "<?xml?>\n<a>\n  <!-- <x> -->\n  <b c='1'>t</b>\n  <d>\n    <e/>\n  </d>\n</a>",
  );
  expect(indentXml("<a>".repeat(10_000)).length).toBeLessThan(500_000);
});

test("Java's strings are read with NUL and surrogate pairs, and found in other objects", () => {
  expect(javaStrings(fromHex("aced0005 74 0008 c080 eda0bd edb880"))).toBe("\0😀");
  expect(javaStrings(fromHex("aced0005 73 72 0003 612e42 0000000000000001 02 0000 78 70 74 0002 6869"))).toBe(
    'class a.B\n"hi"',
  );
});

test("compressed data that is damaged or too large is rejected", async () => {
  await expect(decompress(fromHex("1f8b 0000 0000"))).rejects.toThrow("cannot be unpacked");
  await expect(decompress(new Uint8Array(gzipSync(Buffer.alloc(17 << 20))))).rejects.toThrow(
    "more than 16 MiB",
  );
});

test("an export is read as editors save it, and imported parents first", () => {
  const file = {
    root: "/a",
    znodes: [
      { path: "", data: null },
      { path: "/grün", data: "ß" },
    ],
  };
  const text = exportLines(file).join("").replaceAll("\n", "\r\n");
  for (const marked of [text, `\ufeff${text}`]) expect(readExport(Buffer.from(marked), "f")).toEqual(file);
  expect(() => readExport(Buffer.from(text, "latin1"), "f")).toThrow("f is not UTF-8");
  expect(() => readExport(Buffer.from(text.replace("/grün", "/../b")), "f")).toThrow("f, znode 2 ");
  expect(() => readExport(Buffer.from(text.slice(0, -5)), "f")).toThrow("f is not JSON");
  const partial = exportLines({ ...file, unreadable: 2 }).join("");
  expect(readExport(Buffer.from(partial), "f").unreadable).toBe(2);
});

test("a chart line bridges a late sample, and breaks at an outage", () => {
  const samples = [0, 5100, 30_000].map((time, connections) => ({ time, connections }));
  expect(valuesIn(timeSlots(30_000, 30_000), samples, "connections")).toEqual([
    0,
    undefined,
    1,
    undefined,
    undefined,
    null,
    2,
  ]);
});
