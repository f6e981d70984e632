import { type Command, InvalidArgumentError } from "commander";
import type { RecoverCommandOptions } from "../tools/recover/run-recover.ts";

/** Adds `menagerie recover`. */
export function addRecover(program: Command, exit: (code: number) => never): void {
  program
    .command("recover")
    .description("show what each member holds and what each choice would lose, and carry out the chosen one")
    .argument("<sources...>", "for each member: its zoo.cfg, its data directory, or its report from --json")
    .option("--json", "print a report that other machines can take as a source")
    .option(
      "--keep <id>",
      "continue with this member's readable data, and copy it to the other named members",
      serverId,
    )
    .option("--seed <snapshot>", "continue with the snapshot that --keep has written on another machine")
    .option(
      "--discard <ids>",
      "empty these members; they do not vote until they have a leader's data",
      serverIds,
    )
    .option("--without <ids>", "--keep: the files of these members are lost", serverIds)
    .option("--force-new-cluster", "--keep: make that member the only one in its configuration")
    .option("--data-log-dir <directory>", "a data directory: its dataLogDir, if that is another one")
    .option("--dry-run", "show the plan, and change nothing")
    .option("--yes", "do not ask for confirmation")
    .addHelpText("after", "\nOld files are renamed, never deleted. docs/recovery.md has the procedures.")
    .action(async (sources: string[], options: RecoverCommandOptions) => {
      const { recover } = await import("./commands/recover.ts");
      exit(await recover(sources, options, process.env));
    });
}

function serverId(text: string, previous?: number): number {
  if (previous !== undefined) throw new InvalidArgumentError("Only one member can be kept.");
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("Write the number in myid, or 0 for a server without one.");
}

function serverIds(text: string, previous: readonly number[] = []): number[] {
  return [...previous, ...text.split(",").map((id) => serverId(id))];
}
