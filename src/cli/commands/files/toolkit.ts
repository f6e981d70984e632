import { runToolkit } from "../../../tools/toolkits/toolkits.ts";
import { onTerminal } from "./terminal.ts";

/** `menagerie toolkit NAME ARGS...`. Resolves with the exit code. */
export function toolkit(args: readonly string[]): Promise<number> {
  return onTerminal((terminal) => runToolkit(args, terminal), false);
}
