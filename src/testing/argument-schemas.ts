import { integer, isBytes, mustBe, oneOf, parts, Schema, typed } from "../base/arguments/index.ts";
import type { Log } from "../base/ports.ts";
import { Int64 } from "../protocol/int64.ts";

export const storage: Schema<"memory" | "disk", "defaulted"> = oneOf("memory", "disk").default("memory");

/** A port to listen on at 127.0.0.1. */
export const port: Schema<number, "defaulted"> = integer({ from: 0, to: 65_535 }).default(
  0,
  "the system chooses",
);

const LEVELS = ["debug", "info", "warn", "error", "fatal"] as const;

/** Some levels may be missing: `console` has no `fatal`. Use it through {@link withAllLevels}. */
export const aLog: Schema<Log> = typed("a logger with debug, info, warn, error and fatal", (log) =>
  LEVELS.some((level) => typeof (log as Partial<Log> | null | undefined)?.[level] === "function"),
);

/** Returns a logger that drops the levels that `log` lacks, except that `fatal` falls back to `error`. */
export function withAllLevels(log: Partial<Log>): Log {
  if (LEVELS.every((level) => typeof log[level] === "function")) return log as Log;
  return {
    debug: (fields, message) => log.debug?.(fields, message),
    info: (fields, message) => log.info?.(fields, message),
    warn: (fields, message) => log.warn?.(fields, message),
    error: (fields, message) => log.error?.(fields, message),
    fatal: (fields, message) => (log.fatal ?? log.error)?.call(log, fields, message),
  };
}

/** Keys and values as in zoo.cfg. */
export type Settings = Readonly<Record<string, string | number | boolean>>;

const SETTINGS = 'an object such as { maxClientCnxns: "1" }';

export const settings: Schema<Settings> = new Schema(SETTINGS, (value) => {
  const issue = parts({}).issueOf(value);
  if (issue !== undefined) return mustBe(SETTINGS, value);
  for (const [key, setting] of Object.entries(value as object)) {
    if (!["string", "number", "boolean"].includes(typeof setting))
      return { at: `.${key}`, problem: mustBe("a string, a number, true or false", setting).problem };
  }
  return undefined;
});

/** A session id: `client.session.id` of a Menagerie client, a bigint, or 8 bytes in network order. */
export type SessionIdLike = Int64 | bigint | Uint8Array;

const SESSION_ID = "client.session.id, a bigint or 8 bytes";

/** Recognises an Int64 by its fields, because a program may load two copies of the package. */
const sessionId: Schema<SessionIdLike> = new Schema(SESSION_ID, (value) => {
  const isOurs = typeof (value as Partial<Int64> | null | undefined)?.hi === "number";
  if (isOurs || typeof value === "bigint") return undefined;
  if (!isBytes(value)) return mustBe(SESSION_ID, value);
  return value.length === 8
    ? undefined
    : { at: "", problem: `must be ${SESSION_ID}, not ${value.length} bytes` };
});

/**
 * Converts any supported form of session id to an Int64.
 * @throws MisuseError if the id is invalid
 */
export function sessionIdOf(id: SessionIdLike, call: string): Int64 {
  sessionId.check(id, call, "id");
  if (typeof id === "bigint") return Int64.fromBigInt(id);
  if ("hi" in id) return new Int64(id.hi, id.lo);
  const view = new DataView(id.buffer, id.byteOffset);
  return new Int64(view.getInt32(0), view.getInt32(4));
}
