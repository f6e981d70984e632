import type { HistoryLine, HistoryQuery } from "../../protocol/history.ts";
import type { Console } from "../shell/output/console.ts";
import type { Painter } from "../shell/output/painter.ts";
import type { ShellClient } from "../shell/session/shell-client.ts";

/** Asks a server, or the files of one, about the past. */
export type QueryHistory = (query: HistoryQuery) => AsyncIterable<HistoryLine>;

/** What a command about the past is given. */
export interface HistoricalContext {
  readonly ask: QueryHistory;
  /** The server on which an undo is made. Undefined if only files are read. */
  readonly client: ShellClient | undefined;
  /** Reads the user's answer to a question. Undefined without a terminal. */
  readonly prompt: ((query: string) => Promise<string>) | undefined;
  readonly console: Console;
  readonly paint: Painter;
  readonly isJson: boolean;
  readonly signal: AbortSignal;
}
