import { type RecoverCommandOptions, runRecover } from "../../../tools/recover/run-recover.ts";
import { inspectHost, type Variables } from "../../installation/script-environment.ts";
import { onTerminal } from "./terminal.ts";

/** `menagerie recover`: resolves with the exit code. */
export function recover(
  sources: readonly string[],
  options: RecoverCommandOptions,
  variables: Variables,
): Promise<number> {
  const flagsOf = (configFile: string): readonly string[] => inspectHost(configFile, variables).flags;
  return onTerminal((terminal) => runRecover(sources, options, flagsOf, terminal), false);
}
