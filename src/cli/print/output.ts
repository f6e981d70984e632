import { writeSync } from "node:fs";
import { withoutPrivateKeys } from "../../base/shown-path.ts";
import { oneLineJson } from "../../base/text.ts";

/** Where a command writes. */
export interface Output {
  /** Writes to standard output. No newline is added. */
  out(text: string | Uint8Array): void;
  /** Writes to standard error. */
  err(text: string): void;
  /** Whether these are the process's own streams, so that the command does not run inside another program. */
  readonly ownsProcess?: boolean;
}

/** The delay before retrying a write that would have blocked. */
const READER_PAUSE_MS = 5;

/** Writes synchronously to the process's standard streams, so that no output is lost at exit. */
export const processOutput: Output = {
  ownsProcess: true,
  out: (text) => write(1, text),
  err: (text) => {
    try {
      // Many messages quote an argument, which may be a key that was given in place of its file.
      write(2, withoutPrivateKeys(text));
    } catch {
      // If standard error fails, for example on a full disk, there is nowhere to report it. The command continues.
    }
  },
};

/** Writes to standard output. Returns false if the reader has closed the pipe, so that a long listing can stop. */
export function writeWhileRead(text: string): boolean {
  return write(1, text);
}

function write(descriptor: number, text: string | Uint8Array): boolean {
  let rest: Uint8Array = Buffer.from(text);
  while (rest.length > 0) {
    try {
      rest = rest.subarray(writeSync(descriptor, rest));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      // The reader has closed the pipe, so discard the rest.
      if (code === "EPIPE") return false;
      if (code !== "EAGAIN") throw error;
      pause(READER_PAUSE_MS);
    }
  }
  return true;
}

/** Blocks the thread, including its event loop, for `ms` milliseconds. */
export function pause(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

/** Output in lines. The interactive shell prints them above its prompt. */
export interface Console {
  out(line: string): void;
  err(line: string): void;
}

/** Returns a Console that writes lines straight to an {@link Output}. */
export function plainConsole(output: Output): Console {
  return { out: (line) => output.out(`${line}\n`), err: (line) => output.err(`${line}\n`) };
}

/** Prints a command's result: `json` with `--json`, and otherwise the lines. */
export function printResult(
  { flags, output }: { readonly flags: { readonly json?: boolean }; readonly output: Output },
  json: object,
  lines: readonly string[],
): void {
  output.out((flags.json ? [oneLineJson(json)] : lines).map((line) => `${line}\n`).join(""));
}
