import type { WatchMode } from "../../client/call-options.ts";
import type { Client } from "../../client/client.ts";
import type { WatchKind } from "../../client/types.ts";
import type { HistoryCommandName } from "../history/usage.ts";

/** The operations that a command can perform on the shell itself. */
export interface ShellControl {
  /** Runs a line from the history again. `numberText` is the argument of `redo`, as typed. */
  redo(numberText: string): Promise<void>;
  /** The last eleven lines with their numbers, this one included. */
  recentLines(): readonly { readonly number: number; readonly text: string | undefined }[];
  /** Whether events are printed. */
  printsEvents: boolean;
  /** Closes the session and opens a new one, on the same servers unless a connect string is given. */
  connect(connectString: string | undefined): Promise<void>;
  /** Closes the session. */
  close(): Promise<void>;
  /** Exits the shell with the previous command's exit code. */
  quit(): Promise<void>;
  /** The usage of all commands, or of one. */
  help(name: string | undefined): Promise<readonly string[]>;
  /** Sets a persistent watch whose events are printed. */
  addWatch(path: string, mode: WatchMode): Promise<void>;
  /** Removes what `-w` and `addWatch` have set on the path, and prints what was removed. */
  removeWatches(path: string, kind: WatchKind, isLocalAllowed: boolean): Promise<void>;
  /** Runs a command that queries znode history. It prints its own results. */
  runHistoryQuery(name: HistoryCommandName, args: readonly string[], isJson: boolean): Promise<void>;
  /** Opens a second session, to another ensemble; the caller closes it. */
  openOther(connectString: string): Promise<OtherSession>;
}

/** A second session, separate from the shell's own. */
export interface OtherSession {
  readonly client: Client;
  close(): Promise<void>;
}
