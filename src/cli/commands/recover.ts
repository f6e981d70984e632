import { type RecoverCommandOptions, runRecover } from "../../tools/recover/run-recover.ts";
import { serverFlagsOf, type Variables } from "../script-environment.ts";
import { onTerminal } from "../toolkits/terminal.ts";

/** `menagerie recover`: resolves with the exit code. */
export function recover(
  sources: readonly string[],
  options: RecoverCommandOptions,
  variables: Variables,
): Promise<number> {
  return onTerminal((terminal) => runRecover(sources, options, serverFlagsOf(variables), terminal), false);
}
