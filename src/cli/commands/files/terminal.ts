import { createInterface } from "node:readline";
import { type Terminal, ToolkitError } from "../../../tools/toolkits/toolkit.ts";
import { reportFileProblems } from "../../installation/file-problems.ts";
import { processOutput, writeWhileRead } from "../../print/output.ts";

const BUFFERED_CHARACTERS = 64 * 1024;

/**
 * Runs a tool on the standard streams, prints its error if it has one, and resolves with the exit code. If the output's
 * reader goes away, as `head` does, a tool that only prints exits immediately. Other tools finish writing their files.
 */
export async function onTerminal(
  tool: (terminal: Terminal) => Promise<number> | number,
  onlyPrints: boolean,
): Promise<number> {
  let buffered = "";
  let lines: AsyncIterator<string, undefined> | undefined;
  const flush = (): boolean => {
    const text = buffered;
    buffered = "";
    return writeWhileRead(text);
  };
  const terminal: Terminal = {
    out(text) {
      buffered += text;
      if (buffered.length >= BUFFERED_CHARACTERS && !flush() && onlyPrints) process.exit(0);
    },
    err(text) {
      flush();
      processOutput.err(text);
    },
    async readLine() {
      flush();
      lines ??= createInterface({ input: process.stdin })[Symbol.asyncIterator]();
      return (await lines.next()).value;
    },
  };
  return reportFileProblems(terminal, () => exitCodeOf(tool, terminal).finally(flush));
}

/** Runs a tool and resolves with its exit code, also if it ends with a ToolkitError, which is printed. */
export async function exitCodeOf(
  tool: (terminal: Terminal) => Promise<number> | number,
  terminal: Terminal,
): Promise<number> {
  try {
    return await tool(terminal);
  } catch (error) {
    if (!(error instanceof ToolkitError)) throw error;
    terminal.err(`${error.message}\n`);
    return error.exitCode;
  }
}
