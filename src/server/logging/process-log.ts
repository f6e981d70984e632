import type { Log, LogLevel } from "../../base/ports.ts";
import { wallMs } from "../../base/real-time.ts";
import { FloodLimit } from "./flood-limit.ts";
import { formatLine, type LogRecord, RecordLog, SEVERITY } from "./line-log.ts";

export interface ProcessLogOptions {
  /** The lowest level that is written. */
  readonly level: LogLevel;
  /** `text` is Apache's log layout. `json` is pino's format, with one object per line. */
  readonly format: "text" | "json";
  /** The number in `myid`; null without one. */
  readonly serverId: number | null;
  /** Writes one formatted line. If it throws, the line is counted as lost. */
  readonly write: (line: string) => void;
}

/** Formats a record as a line. */
type Format = (record: LogRecord) => string;

/**
 * The log of a server process. To keep startup fast, pino is loaded only once the server is up. Until then, records for
 * the JSON format are buffered.
 */
export class ProcessLog {
  readonly log: Log;
  readonly #options: ProcessLogOptions;
  readonly #limit = new FloodLimit((record) => this.#take(record));
  #early: LogRecord[] = [];
  #format: Format | undefined;
  #lost = 0;

  constructor(options: ProcessLogOptions) {
    this.#options = options;
    this.log = new RecordLog(options.level, (record) => this.#limit.take(record));
    if (options.format === "text") this.#format = (record) => formatLine(record, options.serverId);
  }

  /** Loads pino if the format needs it, and writes the buffered records. */
  async open(): Promise<void> {
    if (this.#format === undefined) this.#write(await pinoFormat(this.#options.serverId));
  }

  /** Writes all buffered records without waiting for pino. Call it just before the process exits. */
  flush(): void {
    this.#limit.flush();
    if (this.#format === undefined) this.#write((record) => plainJson(record, this.#options.serverId));
    try {
      this.#tellLost();
    } catch {
      // The output is still not writable, and there will be no later chance.
    }
  }

  #write(format: Format): void {
    this.#format = format;
    const early = this.#early;
    this.#early = [];
    for (const record of early) this.#take(record);
  }

  /** Writes unformatted text to the log's destination. */
  print(text: string): void {
    this.#put(text);
  }

  #take(record: LogRecord): void {
    if (this.#format === undefined) this.#early.push(record);
    else this.#put(this.#format(record));
  }

  /**
   * Writes a line, or drops it if that fails. A full log disk or a stalled reader must not stop a server whose data is
   * intact. The number of dropped lines is reported once writing works again.
   */
  #put(line: string): void {
    try {
      this.#tellLost();
      this.#options.write(line);
    } catch {
      this.#lost++;
    }
  }

  /**
   * Reports how many lines were dropped, if any.
   * @throws Error if the report cannot be written
   */
  #tellLost(): void {
    if (this.#lost === 0 || this.#format === undefined) return;
    const message = `${this.#lost} lines of this log are lost: they could not be written`;
    const record = { level: "warn", wallMs: wallMs(), origin: "ProcessLog@0", fields: {}, message } as const;
    // Start with a newline, because the last write may have stopped in the middle of a line.
    this.#options.write(`\n${this.#format(record)}`);
    this.#lost = 0;
  }
}

async function pinoFormat(serverId: number | null): Promise<Format> {
  const { default: pino } = await import("pino");
  let line = "";
  const stream = {
    write(json: string): void {
      line = json;
    },
  };
  // Disable pino's timestamp: a buffered record must show when it was logged, not when it was written.
  const log = pino({ level: "debug", base: null, timestamp: false, messageKey: "message" }, stream);
  return (record) => {
    log[record.level](entryOf(record, serverId), record.message);
    return line;
  };
}

function plainJson(record: LogRecord, serverId: number | null): string {
  const { level, message } = record;
  return `${JSON.stringify({ level: SEVERITY[level], ...entryOf(record, serverId), message })}\n`;
}

function entryOf({ wallMs, origin, fields }: LogRecord, serverId: number | null): object {
  return { time: wallMs, myid: serverId ?? undefined, origin, ...fields };
}
