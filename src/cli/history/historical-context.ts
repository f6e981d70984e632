import type { HistoryLine, HistoryQuery } from "../../protocol/history.ts";
import type { Console } from "../shell/output/console.ts";
import type { Painter } from "../shell/output/painter.ts";
import type { ShellClient } from "../shell/session/shell-client.ts";

/** Runs a history query on a server, or on its files. */
export type QueryHistory = (query: HistoryQuery) => AsyncIterable<HistoryLine>;

/** The context of a command that queries history. */
export interface HistoricalContext {
  readonly sendQuery: QueryHistory;
  /** The server on which an undo is made. Undefined if only files are read. */
  readonly client: ShellClient | undefined;
  /** Prompts the user and reads the answer. Undefined without a terminal. */
  readonly prompt: ((query: string) => Promise<string>) | undefined;
  readonly console: Console;
  readonly paint: Painter;
  readonly isJson: boolean;
  readonly signal: AbortSignal;
}
