import { describe, expect, test } from "vitest";
import {
  decodeFile,
  decodeText,
  firstLine,
  type TextEncoding,
  TextLines,
} from "../../../src/base/decode-text.ts";

const TEXT = "dataDir=/dépôt\nclientPort=2181\n";
const utf16be = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

test.each<[string, Buffer, TextEncoding]>([
  ["UTF-8", Buffer.from(TEXT), "utf8"],
  ["UTF-8 with its mark", Buffer.from(`\ufeff${TEXT}`), "utf8"],
  ["ISO-8859-1", Buffer.from(TEXT, "latin1"), "latin1"],
  ["UTF-16, little end first", Buffer.from(`\ufeff${TEXT}`, "utf16le"), "utf16le"],
  ["UTF-16, big end first", utf16be(`\ufeff${TEXT}`), "utf16be"],
  ["UTF-16 without a mark, little end first", Buffer.from(TEXT, "utf16le"), "utf16le"],
  ["UTF-16 without a mark, big end first", utf16be(TEXT), "utf16be"],
  ["ISO-8859-1 after a UTF-8 byte order mark", Buffer.from(`\u00ef\u00bb\u00bf${TEXT}`, "latin1"), "latin1"],
])("%s", (_name, bytes, encoding) => {
  expect(decodeFile(bytes)).toEqual({ text: TEXT, encoding });
});

test.each([
  ["nothing", "", ""],
  ["a mark alone", "\ufeff", ""],
  ["a byte order mark that is not at the start", "a\ufeffb", "a\ufeffb"],
])("%s", (_name, written, text) => {
  expect(decodeText(Buffer.from(written))).toBe(text);
});

describe("a zero byte", () => {
  test.each([
    ["on both sides", Buffer.from("a\0\0b")],
    ["in a file of odd length", Buffer.from("ab\0")],
    ["among many letters", Buffer.from("a\0bcdefghij")],
  ])("%s does not indicate UTF-16", (_name, bytes) => {
    expect(decodeFile(bytes)).toEqual({ text: bytes.toString("latin1"), encoding: "utf8" });
  });
});

test.each([
  ["7", "7"],
  ["7\r\n", "7"],
  ["\ufeff7\n\n", "7"],
  ["\n  7 \t\r\r\nmore\n", "7"],
  [" \n", ""],
])("the first line of %j", (text, line) => {
  expect(firstLine(Buffer.from(text))).toBe(line);
  expect(firstLine(Buffer.from(text, "utf16le"))).toBe(line);
});

test("a line in a different encoding does not affect the other lines", () => {
  const mixed = Buffer.concat([Buffer.from("a=dépôt ✓\n"), Buffer.from("b=é\n", "latin1")]);
  expect(decodeFile(mixed)).toEqual({ text: "a=dépôt ✓\nb=é\n", encoding: "utf8" });
});

test("Windows-1252 has quotes and the euro sign where ISO-8859-1 has control characters", () => {
  expect(decodeFile(Buffer.from([0x93, 0x80, 0xe9, 0x94]))).toEqual({ text: "“€é”", encoding: "utf8" });
});

describe("lines of a stream", () => {
  const WRITTEN = "create /ä 1\r\n\r\nset /ä “two”\u2028x  \rls /";
  const LINES = ["create /ä 1", "", "set /ä “two”\u2028x  ", "ls /"];
  const ANSI = Buffer.from(WRITTEN.replace("“two”\u2028x", "\u0093two\u0094 x"), "latin1");

  test.each<[string, Buffer, readonly string[]]>([
    ["UTF-8", Buffer.from(WRITTEN), LINES],
    ["UTF-8 with its mark", Buffer.from(`\ufeff${WRITTEN}`), LINES],
    ["UTF-16, little end first", Buffer.from(`\ufeff${WRITTEN}`, "utf16le"), LINES],
    ["UTF-16, big end first", utf16be(`\ufeff${WRITTEN}`), LINES],
    ["UTF-16 without a mark", Buffer.from(WRITTEN, "utf16le"), LINES],
    ["ANSI", ANSI, LINES.map((line) => line.replace("\u2028", " "))],
  ])("%s, whole and byte by byte", (_name, bytes, lines) => {
    for (const size of [bytes.length, 1, 3]) {
      const reader = new TextLines();
      const read: string[] = [];
      for (let at = 0; at < bytes.length; at += size)
        read.push(...reader.push(bytes.subarray(at, at + size)));
      expect([...read, ...reader.end()]).toEqual(lines);
    }
  });

  test("a byte order mark alone is not a line", () => {
    const reader = new TextLines();
    expect([...reader.push(Buffer.from("\ufeff")), ...reader.end()]).toEqual([]);
  });

  test("are returned as soon as they are complete", () => {
    const reader = new TextLines();
    expect(reader.push(Buffer.from("ls"))).toEqual([]);
    expect(reader.push(Buffer.from(" /\r"))).toEqual(["ls /"]);
    expect(reader.push(Buffer.from("\nget"))).toEqual([]);
    expect(reader.push(Buffer.from(" /a\n"))).toEqual(["get /a"]);
    expect(reader.end()).toEqual([]);
  });
});

test.each(["utf8", "utf16le"] as const)("lines in %s lose the marks of concatenated files", (encoding) => {
  const lines = new TextLines();
  expect(lines.push(Buffer.from("\ufeffé\n\ufeffb\nc\n", encoding))).toEqual(["é", "b", "c"]);
  expect(lines).toMatchObject({ hasUtf8: encoding === "utf8", isGuessed: false });
});

test("a line is guessed only if the other decoder rejects it", () => {
  const lines = new TextLines(([first]) => (first === 0x82 ? "é" : undefined));
  expect(
    [0x41, 0x82, 0x80, 0x41].map((byte) => `${lines.push(Buffer.of(byte, 10))} ${lines.isGuessed}`),
  ).toEqual(["A false", "é false", "€ true", "A true"]);
});

test("UTF-16 is recognized if half of it is Latin, and its bytes stay unchanged", () => {
  const bytes = utf16be("aя");
  expect([decodeText(bytes), bytes]).toEqual(["aя", utf16be("aя")]);
});
