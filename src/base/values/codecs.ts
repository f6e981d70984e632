import { Buffer, isUtf8 } from "node:buffer";
import { describeValue } from "../arguments/wording.ts";
import { MisuseError } from "../misuse-error.ts";
import { InvalidDataError } from "./invalid-data-error.ts";
import { findTooLarge, JsonText, parseNumbers, parseVerbatim } from "./json-text.ts";
import type { SchemaIssue, SchemaResult, StandardSchema } from "./standard-schema.ts";
import { kindWithoutJson, tagOf, unboxed } from "./value-shape.ts";

/** How many of a schema's issues a message quotes. */
const ISSUES_SHOWN = 3;

/** Rejects invalid UTF-8, because replacement characters would corrupt the data when it is written back. */
export function decodeText(path: string, data: Uint8Array | null): string {
  if (data === null) return "";
  if (!isUtf8(data)) throw new InvalidDataError("the data is not UTF-8 text: read it with get", path);
  return Buffer.from(data.buffer, data.byteOffset, data.length).toString("utf8");
}

/** Editors on Windows write a byte order mark. */
export function jsonTextOf(path: string, data: Uint8Array | null): string {
  return decodeText(path, data).replace(/^\uFEFF/, "");
}

/** Parses JSON without a check of its numbers, which must therefore not reach the program. */
export function parseJson(path: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    if (text === "") throw new InvalidDataError("the znode is empty", path);
    // The message of `JSON.parse` quotes the data, which may be a secret.
    throw new InvalidDataError("the data is not JSON", path);
  }
}

/** Another reader may accept such data, so the error has an issue, like that of a schema. */
function checkNumbers(path: string, text: string, isExempt?: (number: string) => boolean): void {
  const position = findTooLarge(text, isExempt);
  if (position === undefined) return;
  const step = isExempt
    ? "read it as text"
    : "use bigintJsonCodec() of menagerie/recipes as a recipe's codec, or call its decode on the data of get";
  const message = `the number at position ${position} would be rounded: ${step}`;
  throw new InvalidDataError(message, path, [{ message }]);
}

/** Rejects an integer that a number cannot hold, such as a 64-bit id of another program. */
export function decodeJson(path: string, data: Uint8Array | null): unknown {
  const text = jsonTextOf(path, data);
  const value = parseJson(path, text);
  checkNumbers(path, text);
  return value;
}

const isLongInteger = (number: string): boolean =>
  /^-?\d{16,}(\.0+)?$/.test(number) && !Number.isSafeInteger(Number(number));

/** Like {@link decodeJson}, but an integer that is not safe becomes a bigint. */
export function decodeBigintJson(path: string, data: Uint8Array | null): unknown {
  const text = jsonTextOf(path, data);
  parseJson(path, text);
  checkNumbers(path, text, isLongInteger);
  return parseNumbers(text, isLongInteger, (number) => BigInt(number.split(".")[0]!));
}

/** Decodes valid JSON so that {@link encodeJson} writes each number as it is stored. */
export function decodeVerbatim(path: string, data: Uint8Array | null): unknown {
  return parseVerbatim(jsonTextOf(path, data));
}

/** Like `JSON.stringify`, but rejects what that would silently write as null or `{}`, or would leave out. */
export function encodeJson(value: unknown, method: string, { writesBigints = false } = {}): string {
  // `JSON.rawJSON` takes no object or array, so verbatim parts pass through as marked strings.
  const verbatim: string[] = [];
  let mark: string | undefined;
  function replacer(this: Readonly<Record<string, unknown>>, key: string, form: unknown): unknown {
    if (form instanceof JsonText || (writesBigints && typeof form === "bigint")) {
      verbatim.push(form instanceof JsonText ? form.text : String(form));
      return (mark ??= crypto.randomUUID());
    }
    const loss = lossOf(this, key, unboxed(form));
    if (loss !== undefined) throw new Error(`${key === "" ? "it" : JSON.stringify(key)} is ${loss}`);
    return form;
  }
  let text: string | undefined;
  try {
    text = JSON.stringify(value, replacer);
  } catch (error) {
    throw new MisuseError(`${method}: value must be writable as JSON: ${(error as Error).message}`);
  }
  if (text === undefined)
    throw new MisuseError(`${method}: value must be writable as JSON, not ${describeValue(value)}`);
  let next = 0;
  return mark === undefined ? text : text.replaceAll(`"${mark}"`, () => verbatim[next++]!);
}

/** Describes a part that JSON cannot hold. `form` is the part after its `toJSON`. */
function lossOf(holder: Readonly<Record<string, unknown>>, key: string, form: unknown): string | undefined {
  switch (typeof form) {
    case "number":
      return Number.isFinite(form) ? undefined : String(form);
    case "bigint":
      return "a bigint: write it as a string, or with bigintJsonCodec() of menagerie/recipes";
    case "function":
    case "symbol":
      return `a ${typeof form}`;
    case "undefined":
      // An undefined field is left out, and reads as undefined again.
      return Array.isArray(holder) ? "undefined" : undefined;
    case "object": {
      if (form === null) return tagOf(holder[key]) === "Date" ? "an invalid Date" : undefined;
      const kind = kindWithoutJson(form);
      if (kind === "Promise") return "a Promise: await it";
      return kind && `${/^[AEIO]/.test(kind) ? "an" : "a"} ${kind}: convert it to plain data`;
    }
    default:
      return undefined;
  }
}

/** Returns the schema's output for `value`, synchronously unless the schema is asynchronous. */
export function validate<T>(
  path: string,
  value: unknown,
  schema: StandardSchema<T> | undefined,
): T | Promise<T> {
  if (schema === undefined) return value as T;
  const outputOf = (result: SchemaResult<T>): T => {
    if (result.issues === undefined) return result.value;
    const shown = Array.from(result.issues.slice(0, ISSUES_SHOWN), issueText).join("; ");
    throw new InvalidDataError(`the value does not match the schema: ${shown}`, path, result.issues);
  };
  const result = schema["~standard"].validate(value);
  return "then" in result ? result.then(outputOf) : outputOf(result);
}

function issueText({ message, path = [] }: SchemaIssue): string {
  const keys = Array.from(path, (segment) => String(typeof segment === "object" ? segment.key : segment));
  return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
}
