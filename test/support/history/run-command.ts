import { runMenagerie } from "../cli/run-menagerie.ts";

/** Runs `menagerie history …` or a related command in this process. The line is split at spaces. */
export async function runHistoricalCommand(
  line: string,
  prompt: (query: string) => Promise<string> = async () => "",
) {
  return runMenagerie(line.split(" "), { prompt: async () => prompt });
}

/** Parses one JSON object per line. */
export function jsonLines(text: string) {
  return text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}
