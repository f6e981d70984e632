import { escapeControls } from "../../base/text.ts";
import type { Client } from "../../client/client.ts";
import type { Console } from "../print/output.ts";
import type { Painter } from "../print/painter.ts";

/** What a command of `menagerie` or of the shell needs to call an action and print its result. */
export interface ViewContext {
  readonly client: Client;
  /** Prints a line on standard output. It does nothing with `--json`, which prints the command's result instead. */
  out(line: string): void;
  /** Like `out`, but for notices on standard error. Errors should be thrown instead. */
  err(line: string): void;
  /** With `--json`, prints a value as one line immediately, for streaming commands. Otherwise it does nothing. */
  emit(value: unknown): void;
  /** Writes to standard output without a line break. The shell has none, because it prints lines as Apache's does. */
  readonly outBytes?: ((bytes: Uint8Array) => void) | undefined;
  readonly isJson: boolean;
  readonly paint: Painter;
  /** Aborted if the user presses Ctrl-C while the command runs. */
  readonly signal: AbortSignal;
}

/** The part of a {@link ViewContext} that prints: either text or JSON, never both. */
export function viewOutput(
  console: Console,
  isJson: boolean,
  outBytes?: ViewContext["outBytes"],
): Omit<ViewContext, "client" | "paint" | "signal"> {
  if (isJson) return { isJson, out() {}, err() {}, emit: (value) => console.out(jsonLine(value)) };
  return { isJson, out: console.out, err: console.err, outBytes, emit() {} };
}

/** A command's result that is JSON already. */
export class JsonText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** The line that `--json` prints for a command's result. */
export function jsonLine(result: unknown): string {
  return escapeControls(result instanceof JsonText ? result.text : JSON.stringify(result));
}
