import type { Output } from "../output.ts";

/** The shell's line output. On a terminal, lines are printed above the prompt. */
export interface Console {
  out(line: string): void;
  err(line: string): void;
}

/** Returns a Console that writes lines straight to an {@link Output}. */
export function plainConsole(output: Output): Console {
  return { out: (line) => output.out(`${line}\n`), err: (line) => output.err(`${line}\n`) };
}
