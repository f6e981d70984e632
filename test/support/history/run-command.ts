import { runProgram } from "../../../src/cli/history/run-program.ts";
import type { HistoryCommandName } from "../../../src/cli/history/usage.ts";

/** Runs `menagerie history …` or one of its relatives in this process. The line is split at spaces. */
export async function runHistoricalCommand(
  line: string,
  prompt: (query: string) => Promise<string> = async () => "",
) {
  const [name, ...words] = line.split(" ");
  const said = { out: "", err: "" };
  const output = { out: (text: string) => (said.out += text), err: (text: string) => (said.err += text) };
  const code = await runProgram(name as HistoryCommandName, words, {}, output, prompt);
  return { code, ...said };
}

/** Parses one JSON object a line. */
export function jsonLines(text: string) {
  return text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}
