import { programArgs, serverArgs } from "../server-command.ts";
import type { ServerVerb } from "../server-verb.ts";

/** `zkServer.sh print-cmd`: the command line that `start` would run, ready for a shell. */
export const printCmd: ServerVerb = async ({ environment, output }) => {
  const args = [...programArgs(environment), ...serverArgs(environment)].map(quote);
  output.out(
    `${args.join(" ")} > ${quote(environment.outFile)} 2>&1 < ${IS_WINDOWS ? "NUL" : "/dev/null"}\n`,
  );
  return 0;
};

const IS_WINDOWS = process.platform === "win32";

function quote(arg: string): string {
  return `"${IS_WINDOWS ? arg : arg.replace(/["\\$`]/g, "\\$&")}"`;
}
