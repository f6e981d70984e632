import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import type { ProgramContext } from "../../../src/cli/frame/definition.ts";
import { runCommandLine } from "../../../src/cli/frame/run-command-line.ts";

/** Runs `menagerie` in this process, with an empty environment and no terminal unless `context` has them. */
export async function runMenagerie(args: readonly string[], context: Partial<ProgramContext> = {}) {
  const printed = { out: "", err: "" };
  const code = await runCommandLine(PROGRAM, args, {
    variables: {},
    output: { out: (text) => (printed.out += text), err: (text) => (printed.err += text) },
    prompt: async () => undefined,
    readInput: async () => new Uint8Array(0),
    ...context,
  });
  return { code, ...printed };
}
