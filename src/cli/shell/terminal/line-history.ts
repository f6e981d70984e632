import { CliError } from "../../frame/cli-error.ts";
import { takeJson } from "../parsing/program-arguments.ts";
import { tokenize } from "../parsing/tokenize.ts";

/** The number of earlier commands that `history` shows. */
const SHOWN = 10;

/** The lines of one session of the shell, numbered from 0 (command-line 2.3). */
export class LineHistory {
  readonly #lines: string[] = [];
  #next = 0;

  /** The number of the current command, or of the next one if none is running. */
  get number(): number {
    return this.#next;
  }

  /** Records a line under the current number. */
  begin(line: string): void {
    this.#lines[this.#next] = line;
  }

  /** Advances to the next number once a command has finished. */
  end(): void {
    this.#next++;
  }

  recent(): { readonly number: number; readonly text: string | undefined }[] {
    const first = Math.max(0, this.#next - SHOWN);
    return Array.from({ length: this.#next - first + 1 }, (_, at) => ({
      number: first + at,
      text: this.#lines[first + at],
    }));
  }

  /**
   * Returns the line with the given number (decimal, `0x…` or octal), and records it in place of the `redo` line.
   * @throws {@link CliError} if there is no such line
   */
  redo(numberText: string): string {
    const number = decode(numberText);
    if (number === undefined) throw new CliError(`redo needs the number of a command, not "${numberText}"`);
    const line = number < 0 || number >= this.#next ? undefined : this.#lines[number];
    if (line === undefined) throw new CliError("Command index out of range");
    // Parse the line as the shell will, or a quoted `redo` could repeat itself forever.
    if (takeJson(tokenize(line)).args[0] === "redo") throw new CliError("No redoing redos");
    this.#lines[this.#next] = line;
    return line;
  }
}

/** Parses a decimal, hexadecimal or octal integer, like Java's `Integer.decode`. */
function decode(text: string): number | undefined {
  const parts = /^([+-]?)(?:(?:0[xX]|#)([0-9a-fA-F]+)|(0[0-7]+)|(\d+))$/.exec(text);
  if (parts === null) return undefined;
  const [, sign, hex, octal, decimal] = parts;
  const value =
    hex !== undefined ? Number.parseInt(hex, 16) : Number.parseInt(octal ?? decimal!, octal ? 8 : 10);
  return sign === "-" ? -value : value;
}
