import { isatty } from "node:tty";

/** Returns a function that asks a question at the terminal, or undefined if the input is not one. */
export function terminalPrompt(): ((query: string) => Promise<string>) | undefined {
  if (!isatty(0)) return undefined;
  return async (query) => {
    const { createInterface } = await import("node:readline");
    const lines = createInterface({ input: process.stdin, output: process.stderr });
    return new Promise<string>((resolve) => {
      lines.once("close", () => resolve("")).question(query, resolve);
    }).finally(() => lines.close());
  };
}
