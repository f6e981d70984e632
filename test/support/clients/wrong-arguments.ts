import { expect } from "vitest";
import { MisuseError } from "../../../src/client/index.ts";

/** One sample of every JavaScript type, and of some that programs confuse. */
const VALUES = {
  undefined: undefined,
  null: null,
  true: true,
  zero: 0,
  number: 42,
  NaN: Number.NaN,
  negative: -7.5,
  bigint: 10n,
  symbol: Symbol("s"),
  text: "text",
  path: "/a/path",
  empty: "",
  object: { nonsense: 1 },
  array: ["text"],
  bytes: Buffer.from("bytes"),
  words: new Uint16Array(2),
  function: () => {},
  promise: Promise.resolve("text"),
} as const;
export type SampleName = keyof typeof VALUES;
export const ALL = Object.keys(VALUES) as SampleName[];

/** An argument or an option: a valid value, and the samples that are valid for it. */
export interface Argument {
  readonly name: string;
  readonly right?: unknown;
  readonly takes: readonly SampleName[];
  /** For an options object, what each option accepts. */
  readonly fields?: Readonly<Record<string, readonly SampleName[]>>;
}

/** An argument for which these samples are valid. */
export const one = (name: string, right: unknown, ...takes: SampleName[]): Argument => ({
  name,
  right,
  takes,
});
/** An options object, and what each option accepts. */
export function provided(fields: Argument["fields"] = {}, right: object = {}): Argument {
  return { name: "", right, takes: ["undefined", "null", "object"], fields };
}
export type AnyFunction = (...args: unknown[]) => unknown;

/** The rejection, or whatever happened instead. */
async function rejectionOf(call: () => unknown): Promise<unknown> {
  try {
    return await call();
  } catch (error) {
    return error;
  }
}

function expectRejection(error: unknown, name: string, what: string): void {
  expect(error, what).toBeInstanceOf(MisuseError);
  // The message must be readable, and name the invalid argument.
  expect((error as Error).message, what).toContain(name);
}

/** Makes the call with each invalid argument in turn. */
export async function refuses(
  args: readonly Argument[],
  call: AnyFunction,
  requested: readonly string[],
): Promise<void> {
  const right = args.map((argument) => argument.right);
  for (const [i, { name, takes, fields }] of args.entries()) {
    const withArgument = (value: unknown): unknown[] => right.with(i, value);
    for (const sample of ALL.filter((sample) => !takes.includes(sample))) {
      // A listener may be any function, and options any object with the right names.
      const error = await rejectionOf(() => call(...withArgument(VALUES[sample])));
      expectRejection(error, fields === undefined ? name : "", `${name || "options"} = ${sample}`);
    }
    if (fields === undefined) continue;
    const base = right[i] as object;
    for (const [field, fits] of Object.entries(fields)) {
      // An optional field that is null counts as omitted.
      const omitted = field in base ? ["undefined"] : ["undefined", "null"];
      for (const sample of ALL.filter((s) => !omitted.includes(s) && !fits.includes(s))) {
        const error = await rejectionOf(() => call(...withArgument({ ...base, [field]: VALUES[sample] })));
        expectRejection(error, field, `${field}: ${sample}`);
      }
      const misspelt = `${field.slice(0, -1)}x`;
      const error = await rejectionOf(() => call(...withArgument({ ...base, [misspelt]: 1 })));
      expectRejection(error, `"${misspelt}"`, misspelt);
    }
  }
  expect(requested).toEqual([]);
}

/** The names of all methods, including inherited ones. */
export function methodsOf(type: { readonly prototype: object }): string[] {
  const names = new Set<string>();
  for (let at = type.prototype; at !== Object.prototype; at = Object.getPrototypeOf(at)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(at)))
      if (typeof value === "function" && name !== "constructor") names.add(name);
  }
  return [...names].sort();
}
