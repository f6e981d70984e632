import { TextLines } from "../../../base/decode-text.ts";
import type { Output } from "../../output.ts";
import { plainConsole } from "../../print/console.ts";
import { awaitConnection } from "../session/await-connection.ts";
import { Shell, type ShellOptions } from "../shell.ts";

/** Runs commands from a pipe or file in order, without a prompt or echo. Resolves with the exit code. */
export async function runPiped(
  options: Omit<ShellOptions, "console">,
  waitsForConnection: boolean,
  input: NodeJS.ReadableStream,
  output: Output,
): Promise<number> {
  const shell = new Shell({ ...options, console: plainConsole(output) });
  if (!options.isJson) output.out("Welcome to ZooKeeper!\nJLine support is disabled\n");
  shell.start();
  try {
    if (waitsForConnection) await awaitConnection(shell, options.timeoutMs);
    for await (const line of linesOf(input)) {
      // Apache treats a whitespace-only line as an unknown command. Skip it, because it looks empty in a file.
      if (line.trim() !== "") await shell.line(line);
      if (shell.hasQuit) break;
    }
  } finally {
    await shell.end();
  }
  return shell.exitCode;
}

async function* linesOf(input: NodeJS.ReadableStream): AsyncGenerator<string> {
  const lines = new TextLines();
  for await (const piece of input) yield* lines.push(Buffer.from(piece));
  yield* lines.end();
}
