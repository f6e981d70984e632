import type { Command } from "commander";
import { HISTORY_COMMANDS, type HistoryCommandName } from "./history/usage.ts";
import { processOutput } from "./output.ts";

const HELP = `  --json      one JSON object a line

On a running server:
  --server HOST:PORT           default: localhost:2181
  --auth USER:PASSWORD         a digest identity; default: $MENAGERIE_AUTH
  --client-configuration FILE  client properties for TLS and SASL

On the files of Menagerie or Apache ZooKeeper, which are only read:
  --data-dir DIR               the server's dataDir
  --data-log-dir DIR           its dataLogDir, if it has one
  --audit-log FILE             names users and addresses; may be repeated
  --index-dir DIR              keeps an index there, for faster questions

A moment is a zxid or a time: 0x1a, 2030-01-31T04:00:00Z, 04:00, "10m ago".`;

/** Adds the commands that look at the past. They parse their own words, because the shell has them too. */
export function addHistory(program: Command, exit: (code: number) => never): void {
  for (const [name, [usage, description]] of Object.entries(HISTORY_COMMANDS)) {
    program
      .command(name)
      .description(description)
      .usage(usage)
      .argument("[words...]")
      .allowUnknownOption()
      .addHelpText("after", HELP)
      .action(async (args: string[]) => {
        const { runProgram } = await import("./history/run-program.ts");
        exit(await runProgram(name as HistoryCommandName, args, process.env, processOutput));
      });
  }
}
