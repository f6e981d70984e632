import { describe, expect, it } from "vitest";
import { decodeName, nameBytes, nameEquals, writeName } from "../../../../src/core/tree/node-name.ts";

const NAMES = [
  "",
  "a",
  "abc",
  "é",
  "éa",
  "aé",
  "中",
  "é中",
  "\u007f",
  "\u0080",
  "\u07ff",
  "\u0800",
  "\uffee",
  "Ã©",
];

function encode(name: string): Uint8Array {
  const bytes = new Uint8Array(nameBytes(name, 0, name.length));
  expect(writeName(bytes, 0, name, 0, name.length)).toBe(bytes.length);
  return bytes;
}

describe("encoded names", () => {
  it.each(NAMES.slice(1))("%j are UTF-8 and survive a round trip", (name) => {
    const bytes = encode(name);
    expect(Buffer.from(bytes).toString("utf8")).toBe(name);
    expect(decodeName(bytes, 0, bytes.length)).toBe(name);
  });

  it("are equal to themselves only", () => {
    for (const stored of NAMES) {
      const bytes = encode(stored);
      for (const requested of NAMES) {
        expect(
          nameEquals(bytes, 0, bytes.length, requested, 0, requested.length),
          `${stored} = ${requested}`,
        ).toBe(stored === requested);
      }
    }
  });

  it("can be read from the middle of a string or a buffer", () => {
    const memory = new Uint8Array(20);
    const end = writeName(memory, 5, "/ab/é中/c", 4, 6);
    expect(end).toBe(10);
    expect(nameEquals(memory, 5, 5, "xé中x", 1, 3)).toBe(true);
    expect(nameEquals(memory, 5, 5, "xé中x", 1, 4)).toBe(false);
    expect(nameEquals(memory, 5, 5, "xé中x", 1, 2)).toBe(false);
    expect(decodeName(memory, 5, 5)).toBe("é中");
  });

  it("keep surrogates, which no valid path has, as jute writes them", () => {
    const bytes = encode("\ud83d\ude00");
    expect(bytes.length).toBe(6);
    expect(decodeName(bytes, 0, 6)).toBe("\ud83d\ude00");
  });
});
