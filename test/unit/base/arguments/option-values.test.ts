import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { options } from "../../../../src/base/arguments/options.ts";
import {
  abortSignal,
  boolean,
  bytes,
  integer,
  listOf,
  nonEmptyString,
  string,
} from "../../../../src/base/arguments/schemas.ts";
import { literal, suggestedName } from "../../../../src/base/arguments/wording.ts";

const OPTIONS = options({
  mode: string,
  data: string.or(bytes).orNull().default("default"),
  parents: boolean,
  readOnly: string,
  deadlineMs: integer({ from: 0 }),
  retry: options({ attemptsMax: integer() }),
  name: string,
});

const MODES = [
  "persistent",
  "ephemeral",
  "persistent-sequential",
  "ephemeral-sequential",
  "container",
  "persistent-ttl",
  "persistent-sequential-ttl",
];

test.each<[unknown, object]>([
  ...MODES.map((mode, flags): [unknown, object] => [{ flags }, { mode }]),
  [false, {}],
  [{ createMode: "PERSISTENT_SEQUENTIAL_WITH_TTL" }, { mode: "persistent-sequential-ttl" }],
  [{ flags: 1, isSequential: true }, { mode: "ephemeral-sequential" }],
  [
    { value: "v", ephemeral: true, sequence: true, makepath: true },
    { data: "v", mode: "ephemeral-sequential", parents: true },
  ],
  [{ mode: "persistent-ttl", sequential: true }, { mode: "persistent-sequential-ttl" }],
  [{ mode: "ephemeral", ephemeral: true, sequential: false }, { mode: "ephemeral" }],
  [{ sequential: true }, { mode: "persistent-sequential" }],
  [{ isEphemeral: false }, { mode: "persistent" }],
  [{ sequential: false, container: false }, {}],
  [{ recursive: true }, { parents: true }],
  [{ parents: true, makePath: true }, { parents: true }],
  [
    { createParents: false, value: "", timeoutMs: 0, retries: 0 },
    { parents: false, data: "", deadlineMs: 0, retry: { attemptsMax: 1 } },
  ],
  [
    { canBeReadOnly: true, connectionName: "a" },
    { readOnly: "allowed", name: "a" },
  ],
  [{ read_only: false }, { readOnly: "refused" }],
  [{ data: null, mode: null, colour: null, dat: undefined }, { data: null }],
])("%j is read as %j", (provided, expected) => {
  expect(OPTIONS.validate(provided, "call")).toEqual(expected);
});

test.each<[unknown, string]>([
  [{ flags: 7 }, "call: flags is invalid or contradicts another option: use mode alone"],
  [{ ephemeral: "no" }, "use mode alone"],
  [{ mode: "ephemeral", ephemeral: false }, "use mode alone"],
  [{ container: true, ephemeral: true }, "use mode alone"],
  [{ parents: false, mkdirp: true }, "use parents alone"],
  [{ timeoutMs: -1 }, "use deadlineMs alone"],
  [{ retries: "2" }, "use retry alone"],
  [{ canBeReadOnly: "yes" }, "use readOnly alone"],
  [{ name: 1 }, "name must be a string"],
  [{ parent: true }, 'call has no option "parent": did you mean "parents"?'],
  [{ colour: 0 }, 'call has no option "colour": it has mode, data, parents'],
  [{ timeout: 5 }, '"timeout": use deadlineMs, in milliseconds'],
  [{ retry: { retries: 1 } }, 'call: retry has no option "retries"'],
  [{ fencingToken: 1, mode: "a" }, 'no option "fencingToken"'],
  [Object.create({ colour: 0 }), 'no option "colour"'],
  [Object.assign(new Map(), { mode: "a" }), "options must be an object"],
])("%j is rejected: %s", (provided, message) => {
  expect(() => OPTIONS.validate(provided, "call")).toThrow(message);
});

test("an instance of a class is checked like a plain object, with its getters", () => {
  class Retry {
    get attemptsMax(): string {
      return "3";
    }
  }
  class Settings {
    container = true;
    get name(): string {
      return "a";
    }
  }
  expect(OPTIONS.validate(new Settings(), "call")).toEqual({ mode: "container", name: "a" });
  expect(() => OPTIONS.validate(Object.assign(new Settings(), { colour: 1 }), "call")).toThrow('"colour"');
  expect(() => OPTIONS.validate({ retry: new Retry() }, "call")).toThrow("retry.attemptsMax must be");
});

test("a default replaces only an omitted value, and bytes are copied", () => {
  const buffer = Buffer.of(1);
  const values = [undefined, null, "", buffer].map((data) => OPTIONS.read({ data }, "call").data);
  buffer.fill(0);
  expect(values).toEqual(["default", null, "", Uint8Array.of(1)]);
});

test("a required option cannot be replaced by an optional one", () => {
  const required = options({ id: string.required().secret(), inner: OPTIONS });
  expect(() => required.validate({ inner: {} }, "call")).toThrow("id must be");
  expect(() => required.validate({ id: null }, "call")).toThrow("not null");
  expect(required.issueOf({ id: "", inner: { name: 1 } })?.at).toBe(".inner.name");
});

test("modifiers keep the default", () => {
  expect(string.default("a", "text").secret()).toMatchObject({
    presence: "defaulted",
    fallback: "a",
    fallbackText: "text",
  });
});

test("alternatives and secrets name the invalid element", () => {
  expect(listOf(string, "names").or(string).secret().issueOf(["a", null])?.at).toBe("[1]");
});

test.each([
  [integer({ to: 0 }), [0, -1], [1, -(2 ** 53)]],
  [integer({ from: 0 }), [0, 2 ** 53 - 1], [-1, 2 ** 53]],
  [nonEmptyString, [" ", "😀"], ["", "\ud83d"]],
  [abortSignal, [{ aborted: false, addEventListener() {} }], [null, { aborted: false }, new EventTarget()]],
  [bytes, [Buffer.alloc(0), runInNewContext("new Uint8Array(1)")], [new Int8Array(1)]],
])("schema %# accepts exactly its values", (schema, valid, invalid) => {
  expect([...valid, ...invalid].filter((value) => schema.issueOf(value) === undefined)).toEqual(valid);
});

test("messages suggest a name from three of its letters, and quote up to 40", () => {
  expect(["TIM", "ti"].map((name) => suggestedName(name, ["idleTimeMs"]))).toEqual(["idleTimeMs", undefined]);
  const text = "a".repeat(40);
  expect([text, `${text}b`].map(literal)).toEqual([`"${text}"`, `"${text}…"`]);
});
