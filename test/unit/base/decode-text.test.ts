import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { decodeText, firstLine, isMisread, linesOf } from "../../../src/base/decode-text.ts";
import { UTF16 } from "../../support/repository/saved-text.ts";

test("only a leading byte order mark is dropped", () => {
  expect(decodeText(Buffer.from("\ufeffa\ufeffb"))).toBe("a\ufeffb");
});

test.each([
  ["\n \r\n 7 \r8", "7"],
  ["", ""],
])("the first line of %j is %j", (text, line) => {
  expect(firstLine(Buffer.from(text))).toBe(line);
});

test.each(Object.entries({ ...UTF16, "ISO-8859-1": (text: string) => Buffer.from(text, "latin1") }))(
  "%s is misread",
  (_name, save) => {
    const bytes = save("dépôt");
    expect(isMisread(decodeText(bytes), bytes)).toBe(true);
  },
);

test("U+FFFD is the user's own character only if the bytes are known to be valid", () => {
  expect([isMisread("\ufffd", Buffer.from("\ufffd")), isMisread("\ufffd")]).toEqual([false, true]);
});

test.each([1, 2, 100])("lines end only at CR and LF, in pieces of %i bytes", async (size) => {
  const bytes = Buffer.from("北京\r\na\u2028b\rc\n\nlast");
  const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
  const lines: string[] = [];
  for await (const line of linesOf(Readable.from(pieces))) lines.push(String(line));
  expect(lines).toEqual(["北京", "a\u2028b", "c", "last"]);
});
