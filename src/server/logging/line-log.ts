import { inspect } from "node:util";
import type { Log, LogLevel } from "../../base/ports.ts";
import { wallMs } from "../../base/real-time.ts";

/** A log entry before it is formatted. */
export interface LogMessage {
  readonly level: LogLevel;
  readonly wallMs: number;
  /** The code location that logged the entry, such as `LogWorker@123`. */
  readonly origin: string;
  /** Structured fields. `audit: true` marks an entry of the audit log. */
  readonly fields: object;
  readonly message: string;
}

/** The numeric value of each log level, as in pino. */
export const SEVERITY: Readonly<Record<LogLevel, number>> = {
  debug: 20,
  info: 30,
  warn: 40,
  error: 50,
  fatal: 60,
};

/** A Log that turns each call at `level` or above into a {@link LogMessage} and passes it to `write`. */
export class RecordLog implements Log {
  readonly #severityMin: number;
  readonly #write: (record: LogMessage) => void;

  constructor(level: LogLevel, write: (record: LogMessage) => void) {
    this.#severityMin = SEVERITY[level];
    this.#write = write;
  }

  debug(fields: object, message: string): void {
    this.#record("debug", fields, message);
  }
  info(fields: object, message: string): void {
    this.#record("info", fields, message);
  }
  warn(fields: object, message: string): void {
    this.#record("warn", fields, message);
  }
  error(fields: object, message: string): void {
    this.#record("error", fields, message);
  }
  fatal(fields: object, message: string): void {
    this.#record("fatal", fields, message);
  }

  #record(level: LogLevel, fields: object, message: string): void {
    if (SEVERITY[level] < this.#severityMin) return;
    this.#write({ level, wallMs: wallMs(), origin: callerOf(this[level]), fields, message });
  }
}

/** Log shippers recognise audit lines by the name of Apache's audit logger. */
const AUDIT_LOGGER = "o.a.z.a.Slf4jAuditLogger";

/**
 * Formats a record in Apache's default log layout, with the server's local time. Fields follow the message as
 * `key=value`, quoted if necessary. The result is always one line, even if it contains text from a client.
 */
export function formatLine(record: LogMessage, serverId: number | null): string {
  const { level, fields, origin } = record;
  const time = localTime(record.wallMs);
  const name = level.toUpperCase();
  const message = oneLine(record.message);
  if ("audit" in fields) return `${time} ${name} ${AUDIT_LOGGER}: ${message}\n`;
  const pairs = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ` ${key}=${formatValue(value)}`);
  return `${time} [myid:${serverId ?? ""}] - ${name.padEnd(5)} [main:${origin}] - ${message}${pairs.join("")}\n`;
}

function formatValue(value: unknown): string {
  const text = typeof value === "string" ? value : value instanceof Error ? errorText(value) : jsonOf(value);
  return /[\s"=]/.test(text) || text === "" ? oneLine(JSON.stringify(text)) : oneLine(text);
}

/** JSON would omit the message and the causes, which are not enumerable. */
function errorText(error: Error, ancestors: readonly Error[] = []): string {
  const { code, cause, errors } = error as Partial<AggregateError & NodeJS.ErrnoException>;
  const path = [...ancestors, error];
  const causes = [cause, errors]
    .flat()
    .filter((each): each is Error => each instanceof Error && !path.includes(each));
  const own = code === undefined || error.message.includes(code) ? String(error) : `${error} (${code})`;
  return [own, ...causes.map((each) => errorText(each, path))].join("; caused by ");
}

function jsonOf(value: unknown): string {
  try {
    return (
      JSON.stringify(value, (_, member) => (member instanceof Error ? errorText(member) : member)) ??
      String(value)
    );
  } catch {
    // JSON.stringify throws for a BigInt or a circular structure.
    return inspect(value, { breakLength: Number.POSITIVE_INFINITY });
  }
}

/** Escapes control characters and line breaks. Tabs are kept, because they separate the fields of the audit log. */
function oneLine(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is what this is for
  return text.replace(/[\u0000-\u0008\u000a-\u001f\u007f-\u009f\u2028\u2029]/g, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

/** Formats a time as in Apache's log: `2026-11-21 10:20:30,123`. */
function localTime(wallMs: number): string {
  const date = new Date(wallMs);
  const two = (value: number): string => String(value).padStart(2, "0");
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  return `${day} ${time},${String(date.getMilliseconds()).padStart(3, "0")}`;
}

/**
 * Returns the location from which `called` was called, such as `LogWorker@123`. The name is the class, or else the
 * function, or else `server`. The number is the line in the file being run, which is normally the bundle.
 */
function callerOf(called: (...args: never[]) => unknown): string {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: NodeJS.CallSite } = {};
  // Capture only one stack frame, and have V8 return it as a CallSite object instead of text.
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_, calls) => calls[0];
  Error.captureStackTrace(trace, called);
  const caller = trace.stack;
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit = stackTraceLimit;
  return caller === undefined ? "server@0" : `${nameOf(caller)}@${caller.getLineNumber() ?? 0}`;
}

function nameOf(caller: NodeJS.CallSite): string {
  const type = caller.getTypeName();
  // The bundler prefixes some class names with an underscore.
  if (type !== null && type !== "Object" && type !== "Function") return type.replace(/^_/, "");
  // Do not fall back to the file name: it contains a content hash, so operators could not filter by it.
  const name = caller.getFunctionName();
  // For an anonymous function, V8 infers a dotted name from the code around it.
  return name === null || name.includes(".") ? "server" : name;
}
