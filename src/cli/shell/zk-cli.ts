import { CliError } from "../frame/cli-error.ts";
import { ignoreDebugSignal } from "../process/debug-signal.ts";
import { endOnSignalsAsProcessOne } from "../process/end-on-signal.ts";
import { guardMemory } from "../process/memory-guard.ts";
import { shellCommand } from "./menagerie-cli.ts";
import { runZkCli } from "./run-zk-cli.ts";

/**
 * The program `zkCli`, and what `bin/zkCli.sh` runs. It takes the variables of the `menagerie` commands only on request,
 * because a script that relies on localhost must not turn to another ensemble.
 */
async function main(args: readonly string[]): Promise<number> {
  const namesServer = args.some((arg) => /^--?server(=|$)/.test(arg));
  if (process.env.MENAGERIE_ZKCLI !== "true" || namesServer) return runZkCli(args, process.env);
  try {
    return await shellCommand({ args, variables: process.env });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return error.exitCode;
  }
}

ignoreDebugSignal();
endOnSignalsAsProcessOne();
guardMemory(["cli"]);
void main(process.argv.slice(2)).then((code) => process.exit(code));
