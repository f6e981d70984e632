import { splitFlags } from "../../config/settings.ts";
import { type RecoverCommandOptions, runRecover } from "../../tools/recover/run-recover.ts";
import type { Variables } from "../script-environment.ts";
import { onTerminal } from "../toolkits/terminal.ts";

/** `menagerie recover`: resolves with the exit code. */
export function recover(
  sources: readonly string[],
  options: RecoverCommandOptions,
  variables: Variables,
): Promise<number> {
  const flags = [variables.SERVER_JVMFLAGS, variables.JVMFLAGS].flatMap(splitFlags);
  return onTerminal((terminal) => runRecover(sources, options, flags, terminal), false);
}
