import { Buffer, isUtf8 } from "node:buffer";
import { describeValue } from "../arguments/wording.ts";
import { MisuseError } from "../misuse-error.ts";
import { InvalidDataError } from "./invalid-data-error.ts";
import type { SchemaIssue, SchemaResult, StandardSchema } from "./standard-schema.ts";

/** How many of a schema's issues a message quotes. */
const ISSUES_SHOWN = 3;

/** Rejects invalid UTF-8, because replacement characters would corrupt the data when it is written back. */
export function decodeText(path: string, data: Uint8Array | null): string {
  if (data === null) return "";
  if (!isUtf8(data)) throw new InvalidDataError("the data is not UTF-8 text: read it with get", path);
  return Buffer.from(data.buffer, data.byteOffset, data.length).toString("utf8");
}

export function decodeJson(path: string, data: Uint8Array | null): unknown {
  // Editors on Windows write a byte order mark.
  const text = decodeText(path, data).replace(/^\uFEFF/, "");
  try {
    return JSON.parse(text);
  } catch {
    if (text === "") throw new InvalidDataError("the znode is empty", path);
    // The message of `JSON.parse` quotes the data, which may be a secret.
    throw new InvalidDataError("the data is not JSON", path);
  }
}

export function encodeJson(value: unknown, method: string): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value, rejectLossy);
  } catch (error) {
    throw new MisuseError(`${method}: value must be writable as JSON: ${(error as Error).message}`);
  }
  if (text === undefined)
    throw new MisuseError(`${method}: value must be writable as JSON, not ${describeValue(value)}`);
  return text;
}

/** `JSON.stringify` would silently write null for these numbers, and `{}` for these collections. */
function rejectLossy(key: string, value: unknown): unknown {
  const place = key === "" ? "it" : JSON.stringify(key);
  if (typeof value === "number" && !Number.isFinite(value)) throw new Error(`${place} is ${value}`);
  if (value instanceof Map || value instanceof Set)
    throw new Error(`${place} is a ${value instanceof Map ? "Map" : "Set"}`);
  return value;
}

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Like {@link decodeJson}, for a value that is written back: a 64-bit id of another program must not be rounded. */
export function decodeJsonExactly(path: string, data: Uint8Array | null): unknown {
  const value = decodeJson(path, data);
  for (const { 0: token, index } of decodeText(path, data).matchAll(STRING_OR_NUMBER)) {
    if (/^-?\d{16,}$/.test(token) && String(Number(token)) !== token)
      throw new InvalidDataError(`the integer at position ${index} would be rounded: use updateText`, path);
  }
  return value;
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
