import type { Log, LogLevel } from "../../base/ports.ts";
import { wallMs } from "../../base/real-time.ts";
import { FloodLimit } from "./flood-limit.ts";
import { formatJsonLine } from "./json-line.ts";
import { formatLine, type LogMessage, RecordLog } from "./line-log.ts";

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

/** The log of a server process. */
export class ProcessLog {
  readonly log: Log;
  /** For what an operator has asked for, which is written whatever the level is. */
  readonly unfiltered: Log = new RecordLog("debug", (record) => this.#put(this.#format(record)));
  readonly #options: ProcessLogOptions;
  readonly #format: (record: LogMessage) => string;
  readonly #limit = new FloodLimit((record) => this.#put(this.#format(record)));
  #lost = 0;

  constructor(options: ProcessLogOptions) {
    this.#options = options;
    this.log = new RecordLog(options.level, (record) => this.#limit.take(record));
    const format = options.format === "text" ? formatLine : formatJsonLine;
    this.#format = (record) => format(record, options.serverId);
  }

  /** Reports suppressed and dropped lines. Call it just before the process exits. */
  flush(): void {
    this.#limit.flush();
    try {
      this.#reportLost();
    } catch {
      // The output is still not writable, and there will be no later chance.
    }
  }

  /** Writes unformatted text to the log's destination. */
  print(text: string): void {
    this.#put(text);
  }

  /**
   * Writes a line, or drops it if that fails. A full log disk or a stalled reader must not stop a server whose data is
   * intact. The number of dropped lines is reported once writing works again.
   */
  #put(line: string): void {
    try {
      this.#reportLost();
      this.#options.write(line);
    } catch {
      this.#lost++;
    }
  }

  /**
   * Reports how many lines were dropped, if any.
   * @throws Error if the report cannot be written
   */
  #reportLost(): void {
    if (this.#lost === 0) return;
    const message = `${this.#lost} lines of this log are lost: they could not be written`;
    const record = { level: "warn", wallMs: wallMs(), origin: "ProcessLog@0", fields: {}, message } as const;
    // Start with a newline, because the last write may have stopped in the middle of a line.
    this.#options.write(`\n${this.#format(record)}`);
    this.#lost = 0;
  }
}
