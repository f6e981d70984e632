import { isDetached, isUint8Array } from "./detached.ts";
import { type Issue, mustBe, type Presence, Schema } from "./schema.ts";
import { alternatives, literal, suggestedName } from "./wording.ts";

/** The values that pass `is`. `expected` describes them in messages. */
export function typed<T>(expected: string, is: (value: unknown) => boolean): Schema<T> {
  return new Schema<T>(expected, (value) => (is(value) ? undefined : mustBe(expected, value)));
}

/** Whether the value is a well-formed string. A lone surrogate cannot be encoded as UTF-8, so it cannot be sent. */
export function isText(value: unknown): value is string {
  return typeof value === "string" && value.isWellFormed();
}

/** Whether the value is a number other than NaN. */
export function isNumber(value: unknown): boolean {
  return typeof value === "number" && !Number.isNaN(value);
}

/** Whether the value is null or undefined. */
export function isNullish(value: unknown): boolean {
  return value === null || value === undefined;
}

/** Any well-formed string, including the empty one. */
export const string: Schema<string> = typed("a string", isText);

/** Text of at least one character. */
export const nonEmptyString: Schema<string> = typed(
  "a string that is not empty",
  (value) => isText(value) && value !== "",
);

export const boolean: Schema<boolean> = typed("true or false", (value) => typeof value === "boolean");

/** Accepts any value, so only the option's name is checked. */
export const anything: Schema<unknown> = new Schema("anything", () => undefined);

/** A function of type `F`. Its parameters and return type cannot be checked at run time. */
export function callable<F extends (...args: never[]) => unknown>(): Schema<F> {
  return typed("a function", (value) => typeof value === "function");
}

/** Any function, for an argument whose type the caller's signature gives. */
export const aFunction: Schema<(...args: never[]) => unknown> = callable();

/** An AbortSignal. It is checked by shape, because test frameworks and polyfills have their own classes. */
export const abortSignal: Schema<AbortSignal> = typed("an AbortSignal", (value) => {
  const signal = value as Partial<AbortSignal> | null | undefined;
  return typeof signal?.aborted === "boolean" && typeof signal.addEventListener === "function";
});

/** Whether the value is a Uint8Array or Buffer that is not detached. */
export function isBytes(value: unknown): value is Uint8Array {
  return isUint8Array(value) && !isDetached(value);
}

export const bytes: Schema<Uint8Array> = typed("a Buffer or a Uint8Array", isBytes);

/** The inclusive range of a number. */
export interface Range {
  readonly from?: number;
  readonly to?: number;
  /** The unit shown in messages, such as `ms` or `bytes`. */
  readonly unit?: string;
}

/** A whole number. */
export function integer({ from, to, unit }: Range = {}): Schema<number> {
  const low = from ?? Number.MIN_SAFE_INTEGER;
  const high = to ?? Number.MAX_SAFE_INTEGER;
  const bounds =
    from === undefined ? (to === undefined ? "" : `up to ${to}`) : `${from} … ${to ?? ""}`.trimEnd();
  const noun = unit === undefined ? "a whole number" : `a whole number of ${unit}`;
  const expected = bounds === "" ? noun : `${noun}, ${bounds}`;
  return numeric(expected, (value) => Number.isInteger(value) && value >= low && value <= high);
}

function numeric(expected: string, is: (value: number) => boolean): Schema<number> {
  return new Schema<number>(expected, (value) => {
    if (typeof value !== "number") return mustBe(expected, value);
    return is(value) ? undefined : { at: "", problem: `must be ${expected}, not ${value}` };
  });
}

/** A positive duration in milliseconds, or Infinity for no limit. */
export const duration: Schema<number> = numeric(
  "a number of ms above 0 (Infinity for no end)",
  (value) => value > 0,
);

/** One of the given strings. The error message suggests a close match, if there is one. */
export function oneOf<const T extends string>(...choices: readonly T[]): Schema<T> {
  const known = new Set<unknown>(choices);
  const expected = alternatives(choices.map(literal));
  return new Schema<T>(expected, (value) => {
    if (known.has(value)) return undefined;
    if (typeof value !== "string") return mustBe(expected, value);
    const near = choices.length > 2 ? suggestedName(value, choices) : undefined;
    const hint = near === undefined ? "" : `: did you mean ${literal(near)}?`;
    return { at: "", problem: `must be ${expected}, not ${literal(value)}${hint}` };
  });
}

/** An array of `element`. The error message gives the index of the first invalid element. */
export function listOf<T>(element: Schema<T, Presence>, plural: string): Schema<readonly T[]> {
  const expected = `an array of ${plural}`;
  return new Schema<readonly T[]>(expected, (value) => {
    if (!Array.isArray(value)) return mustBe(expected, value);
    // Visit every index, because a hole in a sparse array is an invalid element too.
    for (let i = 0; i < value.length; i++) {
      const issue: Issue | undefined = element.issueOf(value[i]);
      if (issue !== undefined) return { at: `[${i}]${issue.at}`, problem: issue.problem };
    }
    return undefined;
  });
}
