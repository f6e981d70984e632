import { Readable } from "node:stream";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";

/** Runs one command of `zkCli` in this process. */
export async function runShell(server: string, args: readonly string[]) {
  const printed = { out: "", err: "" };
  const output = {
    out: (text: unknown) => (printed.out += text),
    err: (text: string) => (printed.err += text),
  };
  const code = await runZkCli(
    ["-server", server, ...args],
    {},
    { input: Readable.from([]), output, isTerminal: false },
  );
  return { code, ...printed };
}
