import { escapeControls } from "../../base/text.ts";
import { type LogMessage, SEVERITY } from "./line-log.ts";

/** Formats a record as one line of JSON in pino's format, so that tools for pino's logs can read it. */
export function formatJsonLine(record: LogMessage, serverId: number | null): string {
  const { level, wallMs, origin, fields, message } = record;
  const entry = { level: SEVERITY[level], time: wallMs, myid: serverId ?? undefined, origin, ...fields };
  const members = Object.entries(entry).flatMap(([key, value]) => {
    const json = jsonOf(key === "err" ? describeError(value, []) : value);
    return json === undefined ? [] : [`${JSON.stringify(key)}:${json}`];
  });
  return escapeControls(`{${members.join(",")},"message":${JSON.stringify(message)}}\n`);
}

/** Like `JSON.stringify`, but accepts a BigInt and a circular structure. */
function jsonOf(value: unknown): string | undefined {
  if (typeof value === "bigint") return String(value);
  const ancestors: unknown[] = [];
  return JSON.stringify(value, function (this: unknown, _key, member: unknown) {
    if (typeof member === "bigint") return Number(member);
    if (typeof member !== "object" || member === null) return member;
    ancestors.length = ancestors.lastIndexOf(this) + 1;
    if (ancestors.includes(member)) return "[Circular]";
    const described = member instanceof Error ? describeError(member, []) : member;
    ancestors.push(member, described);
    return described;
  });
}

function isError(value: unknown): value is Error {
  return typeof (value as Partial<Error> | null | undefined)?.message === "string";
}

/** An error's class, message and stack are not enumerable, so JSON would omit them. Causes are appended to both texts. */
function describeError(error: unknown, ancestors: readonly unknown[]): unknown {
  if (!isError(error)) return error;
  if (ancestors.includes(error)) return "[Circular]";
  const describe = (value: unknown): unknown => describeError(value, [...ancestors, error]);
  const chain = [error];
  for (let { cause } = error; isError(cause) && !chain.includes(cause); { cause } = cause) chain.push(cause);
  const { errors } = error as Partial<AggregateError>;
  const description: Record<string, unknown> = {
    type: error.constructor?.name ?? error.name,
    message: chain.map(({ message }) => message).join(": "),
    stack: chain.map(({ stack }) => stack ?? "").join("\ncaused by: "),
    aggregateErrors: Array.isArray(errors) ? errors.map(describe) : undefined,
  };
  for (const [key, value] of Object.entries(error))
    if (key !== "cause" || !isError(value)) description[key] ??= describe(value);
  return description;
}
