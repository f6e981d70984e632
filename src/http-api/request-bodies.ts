import { type Buffer, isUtf8 } from "node:buffer";
import type { IncomingHttpHeaders } from "node:http";
import { badRequest } from "./api-error.ts";

/**
 * Text that can only be the value itself. It has nothing of JSON, a form, URL encoding or a shell's stray quotes, so a
 * mistyped `{"data": …}` or a `data=…` is never stored by accident.
 */
const SIMPLE_TEXT = /^(?!\s*null\s*$)(?!.*[{}[\]"'=&%+\\\0])\s*[^\s@]/s;
const RAW_ADVICE = "To store the body exactly as it is, use PUT with ?raw.";

/** Parses a body as JSON whatever its Content-Type is, because `curl -d` labels everything as a form. */
export function parseBody(bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined;
  if (!isUtf8(bytes)) throw badRequest(`The body is not UTF-8. Send JSON in that encoding. ${RAW_ADVICE}`);
  const text = new TextDecoder().decode(bytes);
  let body: unknown;
  try {
    body = JSON.parse(text);
  } catch (error) {
    throw badRequest(
      `The body must be JSON, such as {"data": "text"}: ${(error as Error).message}. ${RAW_ADVICE}`,
    );
  }
  keepJsonValues(body, text);
  return body;
}

/** Parses the body of a PUT without `?raw`: simple text, or an object with the field `data`. */
export function parsePutBody(bytes: Buffer, headers: IncomingHttpHeaders): unknown {
  if (isUtf8(bytes) && SIMPLE_TEXT.test(bytes.toString()))
    return { data: rawBody(bytes, headers).toString() };
  const body = parseBody(bytes);
  if (isObject(body) && "data" in body) return body;
  throw badRequest(`The body's field data must be given, as in {"data": "text"}. ${RAW_ADVICE}`);
}

/** Returns a body that is the data itself, unless its headers say that the data is wrapped. */
export function rawBody(bytes: Buffer, headers: IncomingHttpHeaders): Buffer {
  if (/^multipart\//i.test(headers["content-type"] ?? ""))
    throw badRequest(
      "A multipart body is not supported. Send the file itself, as with curl --data-binary @FILE.",
    );
  if (!/^(identity)?$/i.test(headers["content-encoding"] ?? "") || "content-range" in headers)
    throw badRequest("Content-Encoding and Content-Range are not supported. Send the whole data as it is.");
  return bytes;
}

/**
 * Replaces each `data` that is a JSON object, array, number or boolean by its text as the caller wrote it. Serialising
 * the parsed value would round large numbers and reorder keys.
 */
function keepJsonValues(body: unknown, text: string): void {
  if (!isObject(body)) return;
  const operations = Array.isArray(body.operations) ? body.operations : [];
  if (![body, ...operations].some(hasJsonValue)) return;
  const fields = fieldTexts(text);
  keepJsonValue(body, text);
  if (operations.length === 0) return;
  for (const [at, each] of partsOf(fields.get("operations")!).entries()) keepJsonValue(operations[at], each);
}

function keepJsonValue(holder: unknown, text: string): void {
  if (!hasJsonValue(holder)) return;
  if (holder.encoding === "base64") throw badRequest('With "encoding": "base64", data must be a string.');
  holder.data = fieldTexts(text).get("data");
}

function hasJsonValue(holder: unknown): holder is Record<string, unknown> {
  return isObject(holder) && (holder.data ?? null) !== null && typeof holder.data !== "string";
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** The text of each value of a JSON object. Of two equal keys the last one counts, as for JSON.parse. */
function fieldTexts(text: string): Map<string, string> {
  const parts = partsOf(text);
  const fields = new Map<string, string>();
  for (let at = 0; at + 1 < parts.length; at += 2) fields.set(JSON.parse(parts[at]!), parts[at + 1]!);
  return fields;
}

/** Splits a valid JSON array into the texts of its items, or an object into those of its keys and values in turn. */
function partsOf(text: string): string[] {
  const parts: string[] = [];
  for (let at = 0, start = 0, depth = 0, isInString = false; at < text.length; at++) {
    const character = text[at]!;
    if (isInString) {
      if (character === "\\") at++;
      else isInString = character !== '"';
    } else if (character === '"') isInString = true;
    else if (character === "{" || character === "[") {
      if (++depth === 1) start = at + 1;
    } else {
      if (depth === 1 && ",:}]".includes(character)) {
        parts.push(text.slice(start, at).trim());
        start = at + 1;
      }
      if (character === "}" || character === "]") depth--;
    }
  }
  return parts;
}
