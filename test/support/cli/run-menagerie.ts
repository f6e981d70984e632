import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import type { Invocation, ProgramContext } from "../../../src/cli/frame/definition.ts";
import { runCommandLine } from "../../../src/cli/frame/run-command-line.ts";
import type { Output } from "../../../src/cli/print/output.ts";

const NO_INPUT = { variables: {}, prompt: async () => undefined, readInput: async () => new Uint8Array(0) };

/** Runs `menagerie` in this process, with an empty environment and no terminal unless `context` has them. */
export async function runMenagerie(args: readonly string[], context: Partial<ProgramContext> = {}) {
  const printed = { out: "", err: "" };
  const code = await runCommandLine(PROGRAM, args, {
    ...NO_INPUT,
    output: { out: (text) => (printed.out += text), err: (text) => (printed.err += text) },
    ...context,
  });
  return { code, ...printed };
}

/** What a command gets from the frame, for a test that calls it with values that no command line can have. */
export function invocationOf<Flags>(
  args: readonly string[],
  flags: Flags,
  output: Output = { out() {}, err() {} },
): Invocation<Flags> {
  return { ...NO_INPUT, args, trailing: [], flags, output };
}
