import { textStart } from "../../base/shortened.ts";

const MESSAGE_LENGTH_MAX = 1000;
const CAUSES_MAX = 10;
/** Other fields may hold secrets, such as the signed URL of a response. */
const CODE_FIELDS = ["code", "errno", "status", "statusCode"];
/** Errors of drivers quote URLs and connection strings, and everyone may read the znode. */
const PASSWORD =
  /(:\/\/[^\s/:@]*:)[^\s/]+(?=@)|((?:password|passwd|pwd)(?:=|":\s?))(?:"(?:\\.|[^"\\])*"|'[^']*'|[^\s&;]+)/gi;

/** The text with which an error of the program is stored in a znode. It is never empty. */
export function failureText(error: unknown): string {
  const text = attempt(() => messageWithCauses(error) || kindOf(error)) || "an unreadable value was thrown";
  return textStart(text.replace(PASSWORD, "$1$2***"), MESSAGE_LENGTH_MAX);
}

function messageWithCauses(error: unknown): string {
  const errors = [error];
  let text = "";
  for (let at = 0; at < errors.length && at <= CAUSES_MAX; at++) {
    const each = errors[at];
    const causes = attempt(() => causesOf(each)) ?? [];
    let message = attempt(() => messageOf(each)) ?? "";
    // A failed connection to a host with several addresses has no message of its own.
    if (message.trim() === "") message = causes.length > 0 ? "" : kindOf(each);
    // Many errors quote their cause already.
    if (!text.includes(message)) text += text === "" ? message : `: ${message}`;
    errors.push(...causes);
  }
  return text;
}

function causesOf(error: unknown): unknown[] {
  if (Array.isArray(error)) return error.slice(0, CAUSES_MAX);
  if (!(error instanceof Error)) return [];
  const causes = error.cause === undefined || error.cause === null ? [] : [error.cause];
  return error instanceof AggregateError ? [...causes, ...causesOf(error.errors)] : causes;
}

function messageOf(error: unknown): string {
  if (error === undefined || error === null || Array.isArray(error)) return "";
  const value: unknown = error instanceof Error ? (error.message ?? "") : error;
  const text = attempt(() => String(value));
  if (text !== undefined && !/^\[object \w+\]$/.test(text)) return text;
  if (typeof value !== "object") return "";
  const json = attempt(() => JSON.stringify(value, readable)) ?? "{}";
  const { message } = value as { message?: unknown };
  if (typeof message === "string" && (json === "{}" || json.length > MESSAGE_LENGTH_MAX)) return message;
  return json === "{}" ? "" : json;
}

/** Describes a value without a message by its class and its error or status code. */
function kindOf(error: unknown): string {
  if (typeof error !== "object" || error === null) return `${JSON.stringify(error)} was thrown`;
  const fields: Record<string, unknown> = {};
  for (const key of CODE_FIELDS) {
    const value: unknown = attempt(() => Reflect.get(error, key));
    if (value !== "" && Object(value) !== value) fields[key] = value;
  }
  const { name } = error as { name?: unknown };
  const kind = (typeof name === "string" && name !== "Error" && name) || error.constructor?.name || "Object";
  const json = JSON.stringify(fields, readable);
  return `${kind} ${json === "{}" ? "without a message" : json}`;
}

/** JSON rejects a bigint, and omits the message of an error. */
function readable(_key: string, value: unknown): unknown {
  return typeof value === "bigint" || value instanceof Error ? String(value) : value;
}

/** A getter or a conversion of the thrown value may throw, and the failure would then not be handled. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
