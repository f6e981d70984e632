import { describe, expect, it } from "vitest";
import {
  abortSignal,
  boolean,
  bytes,
  callable,
  duration,
  integer,
  listOf,
  type OptionsOf,
  oneOf,
  options,
  parts,
  type Schema,
  strictOptions,
  string,
} from "../../../../src/base/arguments/index.ts";
import { MisuseError } from "../../../../src/base/misuse-error.ts";
import { MisuseError as PublicMisuseError } from "../../../../src/client/index.ts";
import {
  aclEntries,
  sequentialPath,
  znodeData,
  znodePath,
} from "../../../../src/protocol/argument-schemas.ts";

/** Returns the error message for an invalid value, or "" for a valid one. */
function output(kind: Schema<unknown, "optional">, value: unknown): string {
  try {
    kind.check(value, "call", "name");
    return "";
  } catch (error) {
    expect(error).toBeInstanceOf(MisuseError);
    return (error as Error).message;
  }
}

const TLS = options({ key: string, minVersion: oneOf("TLSv1.2", "TLSv1.3") });
const OPTIONS = options({
  size: integer({ from: 1, to: 9, unit: "bytes" }).required(),
  mode: oneOf("slow", "fast").default("fast"),
  waitMs: duration.defaultText("no end"),
  isLoud: boolean,
  tls: TLS,
});

describe("an invalid argument is reported with its name, the expected value and the actual value", () => {
  it.each<[Schema<unknown, "optional">, unknown, string]>([
    [znodeData, 42, "call: name must be a Buffer, a Uint8Array or a string, not a number (42)"],
    [znodeData, { a: 1 }, "call: name must be a Buffer, a Uint8Array or a string, not an object"],
    [znodeData, [1, 2], "call: name must be a Buffer, a Uint8Array or a string, not an array"],
    [
      znodeData,
      undefined,
      'call: name must be a Buffer, a Uint8Array or a string, not undefined: pass "" for empty data',
    ],
    [string, undefined, "call: name must be a string, not undefined"],
    [string, Promise.resolve(""), "call: name must be a string, not a Promise"],
    [string, Object.create(null), "call: name must be a string, not an object"],
    [string, 10n, "call: name must be a string, not a bigint (10n)"],
    [string.secret(), 1234, "call: name must be a string, not a number"],
    [boolean, "true", 'call: name must be true or false, not a string ("true")'],
    [bytes, new Uint16Array(2), "call: name must be a Buffer or a Uint8Array, not a Uint16Array"],
    [callable(), "f", 'call: name must be a function, not a string ("f")'],
    [abortSignal, new AbortController(), "call: name must be an AbortSignal, not an AbortController"],
    [integer({ from: 1, to: 9, unit: "ms" }), 10, "call: name must be a whole number of ms, 1 … 9, not 10"],
    [integer({ from: 1 }), 1.5, "call: name must be a whole number, 1 …, not 1.5"],
    [integer(), "3", 'call: name must be a whole number, not a string ("3")'],
    [duration, 0, "call: name must be a number of ms above 0 (Infinity for no end), not 0"],
    [duration, Number.NaN, "call: name must be a number of ms above 0 (Infinity for no end), not NaN"],
    [oneOf("a", "b"), "c", 'call: name must be "a" or "b", not "c"'],
    [oneOf("keep", "release"), "Keep", 'call: name must be "keep" or "release", not "Keep"'],
    [
      oneOf("persistent", "ephemeral", "container"),
      "ephemerl",
      'call: name must be "persistent", "ephemeral" or "container", not "ephemerl": did you mean "ephemeral"?',
    ],
    [listOf(string, "names"), "a", 'call: name must be an array of names, not a string ("a")'],
    [listOf(string, "names"), ["a", 2], "call: name[1] must be a string, not a number (2)"],
    [string.or(integer()), true, "call: name must be a string or a whole number, not a boolean (true)"],
    [string.or(bytes), 1, "call: name must be a string, a Buffer or a Uint8Array, not a number (1)"],
    [
      string.or(bytes).or(boolean),
      1,
      "call: name must be a string, a Buffer, a Uint8Array, true or false, not a number (1)",
    ],
    [string.or(listOf(string, "names")), [1], "call: name[0] must be a string, not a number (1)"],
    [
      znodePath,
      "a",
      'call: name must be a path such as /name/name, not "a": path must start with a / character',
    ],
    [
      aclEntries,
      [{ perms: "r" }],
      'call: name[0].perms must be a whole number, -2147483648 … 2147483647, not a string ("r")',
    ],
    [
      aclEntries,
      [{ perms: 1, id: { scheme: "world" } }],
      "call: name[0].id.id must be a string, not undefined",
    ],
  ])("%#: %s", (kind, value, message) => {
    expect(output(kind, value)).toBe(message);
  });

  it.each<[Schema<unknown, "optional">, unknown]>([
    [znodeData, null],
    [znodeData, Buffer.from("a")],
    [znodePath, "/"],
    [sequentialPath, "/a/"],
    [string.orNull(), null],
    [abortSignal, AbortSignal.abort()],
    [duration, Number.POSITIVE_INFINITY],
    [duration, 0.5],
    [aclEntries, [{ perms: 31, id: { scheme: "world", id: "anyone" }, comment: "others may have more" }]],
    [parts({ id: string }), { id: "a", more: 1 }],
  ])("%#: a valid one passes", (kind, value) => {
    expect(output(kind, value)).toBe("");
  });
});

describe("options", () => {
  it.each<[unknown, string]>([
    [{ size: 1, mod: "fast" }, 'call has no option "mod": did you mean "mode"?'],
    [{ size: 1, wait: 5 }, 'call has no option "wait": did you mean "waitMs"?'],
    [
      { size: 1, tls: { minVersoin: "x" } },
      'call: tls has no option "minVersoin": did you mean "minVersion"?',
    ],
    [{ size: 1, tls: { key: 1 } }, "call: tls.key must be a string, not a number (1)"],
    [{}, "call: size must be a whole number of bytes, 1 … 9, not undefined"],
    [undefined, "call: size must be a whole number of bytes, 1 … 9, not undefined"],
    ["data", 'call: options must be an object with size, mode, waitMs, isLoud, …, not a string ("data")'],
    [[], "call: options must be an object with size, mode, waitMs, isLoud, …, not an array"],
  ])("%j: %s", (provided, message) => {
    expect(() => OPTIONS.validate(provided, "call")).toThrow(new MisuseError(message));
  });

  it("take a null for an omitted value, unless they are strict", () => {
    const strict = strictOptions(OPTIONS.fields);
    expect(OPTIONS.pick({ size: 1, mode: null }, "call")).toEqual({ size: 1 });
    expect(() => strict.validate({ size: 1, colour: 5 }, "call")).toThrow(
      'call has no option "colour": it has size, mode, waitMs, isLoud, tls',
    );
    expect(() => strict.validate({ size: 1, mode: null }, "call")).toThrow("call: mode must be");
  });

  it("are returned as they are, or with defaults filled in", () => {
    const provided: OptionsOf<typeof OPTIONS> = { size: 3, isLoud: undefined };
    expect(OPTIONS.validate(provided, "call")).toBe(provided);
    const filled = OPTIONS.read(provided, "call");
    const mode: "slow" | "fast" = filled.mode;
    expect(mode).toBe("fast");
    expect(filled).toEqual({ size: 3, mode: "fast", waitMs: undefined, isLoud: undefined, tls: undefined });
    expect(TLS.validate(null, "call")).toEqual({});
  });

  it("generate the rows of the manual", () => {
    expect(OPTIONS.rows().slice(0, 3)).toEqual([
      { name: "size", expected: "a whole number of bytes, 1 … 9", fallback: "required" },
      { name: "mode", expected: '"slow" or "fast"', fallback: '"fast"' },
      { name: "waitMs", expected: "a number of ms above 0 (Infinity for no end)", fallback: "no end" },
    ]);
  });
});

it("the error has the class that users catch", () => {
  expect(PublicMisuseError).toBe(MisuseError);
});

describe("messages abbreviate long input", () => {
  it("a path of two million characters keeps its start and end, and the reason after it", () => {
    const path = `/${"a".repeat(2_000_000)}\0`;
    const message = output(znodePath, path);
    expect(message.length).toBeLessThan(1000);
    expect(message).toMatch(/^call: name must be a path such as \/name\/name, not "\/aaa.*…\(\d+ more\)….*a/);
    expect(message).toMatch(/: NUL character at offset 2000001$/);
  });

  it("a long text of many words keeps its start and end", () => {
    const { message } = new MisuseError(`begin ${"word ".repeat(1_000_000)}end`);
    expect(message.length).toBeLessThan(10_100);
    expect(message).toMatch(/^begin word .* word end$/);
  });

  it("shorter text is unchanged", () => {
    const text = `the path ${"/name".repeat(60)} and ${"more words ".repeat(300)}`;
    expect(new MisuseError(text).message).toBe(text);
  });
});
