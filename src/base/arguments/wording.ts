import { nearest } from "../edit-distance.ts";
import { isDetached, isUint8Array } from "./detached.ts";

const TEXT_SHOWN_MAX = 40;

const DETACHED = " whose memory was transferred away (by postMessage or structuredClone): pass a copy";

/** Adds the indefinite article: `a string`, `an array`, `a Uint8Array`. */
function withArticle(noun: string): string {
  return `${/^[aeio]/i.test(noun) ? "an" : "a"} ${noun}`;
}

/** Joins items as `a, b or c`. */
export function alternatives(items: readonly string[]): string {
  const last = items.at(-1) ?? "";
  return items.length < 2 ? last : `${items.slice(0, -1).join(", ")} or ${last}`;
}

/** Merges two lists of alternatives: `a or b` and `c or d` become `a, b, c or d`. */
export function either(one: string, other: string): string {
  const first = one.replace(/ or ([^,]*)$/, ", $1");
  return other.includes(" or ") ? `${first}, ${other}` : `${first} or ${other}`;
}

/** Formats a value as a JavaScript literal, truncating long strings. */
export function literal(value: string | number | bigint | boolean): string {
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "string") return String(value);
  return JSON.stringify(value.length > TEXT_SHOWN_MAX ? `${value.slice(0, TEXT_SHOWN_MAX)}…` : value);
}

/** Describes any value for an error message, such as `a number (42)`, `an array` or `null`. Never throws. */
export function describeValue(value: unknown, isSecret = false): string {
  switch (typeof value) {
    case "string":
      if (!value.isWellFormed()) return `a string with ${describeLoneSurrogate(value)}`;
      return `a string${isSecret ? "" : ` (${literal(value)})`}`;
    case "number":
    case "bigint":
    case "boolean":
      return withArticle(typeof value) + (isSecret ? "" : ` (${literal(value)})`);
    case "undefined":
      return "undefined";
    case "object":
      if (value === null) return "null";
      return withArticle(classOf(value)) + (isUint8Array(value) && isDetached(value) ? DETACHED : "");
    default:
      return withArticle(typeof value);
  }
}

/** Describes the position of the first lone surrogate in `text`. */
function describeLoneSurrogate(text: string): string {
  const at = text.search(/\p{Surrogate}/u);
  return `half a surrogate pair at offset ${at}, which UTF-8 cannot hold: was it cut there?`;
}

function classOf(value: object): string {
  try {
    if (Array.isArray(value)) return "array";
    const name: unknown = Object.getPrototypeOf(value)?.constructor?.name;
    return typeof name === "string" && name !== "" && name !== "Object" ? name : "object";
  } catch {
    return "object";
  }
}

/** Returns the known name that `name` is probably a misspelling of, or undefined if none is close. */
export function suggestedName(name: string, known: readonly string[]): string | undefined {
  const requested = name.toLowerCase();
  // Fall back to a substring match, which suggests `sessionTimeoutMs` for `timeout` and `ttlMs` for `ttl`.
  return (
    nearest(name, known) ??
    (requested.length < 3 ? undefined : known.find((k) => k.toLowerCase().includes(requested)))
  );
}
