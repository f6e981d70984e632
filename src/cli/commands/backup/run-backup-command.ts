import { basename, dirname, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BackupRejectedError } from "../../../backup/backup-rejected-error.ts";
import { type DataDisks, sparingDataDisks } from "../../../backup/locations/spare-data-disks.ts";
import { openArchive } from "../../../backup/open-archive.ts";
import { oneLineJson } from "../../../base/text.ts";
import { InvalidQueryError } from "../../../history/history-errors.ts";
import { nodeClock, nodeRng } from "../../../server/node-ports.ts";
import { createNodeDisk, diskSpace, isSameDisk } from "../../../storage/node-disk.ts";
import { StartRejectedError } from "../../../storage/start-rejected-error.ts";
import { CliError } from "../../frame/cli-error.ts";
import { terminalPrompt } from "../../frame/terminal-prompt.ts";
import { fileProblem } from "../../installation/file-problems.ts";
import type { Variables } from "../../installation/script-environment.ts";
import type { Output } from "../../print/output.ts";
import { stepProgress } from "../../print/step-progress.ts";
import { backup, list, verify } from "./backup-commands.ts";
import type { BackupContext, BackupFlags, BackupSystem } from "./backup-context.ts";
import { restore } from "./restore-command.ts";

/** A running server measures its disks every second, and then lets its history give way. */
const GIVE_WAY_MS = 3000;

const COMMANDS = { backup, list, verify, restore };

/** The name of a command. */
export type BackupVerb = keyof typeof COMMANDS;

/** Runs a command and returns its exit code. */
export async function runBackupCommand(
  verb: BackupVerb,
  flags: BackupFlags,
  output: Output,
  system: BackupSystem,
): Promise<number> {
  const bar = await stepProgress();
  const print = (text: string, json?: object): void => {
    bar.end();
    if (!flags.json) output.out(`${text}\n`);
    else if (json !== undefined) output.out(`${oneLineJson(json)}\n`);
  };
  const warn = (text: string): void => {
    bar.end();
    output.err(`${text}\n`);
  };
  try {
    checkDirectories(flags);
    let dataDisks: DataDisks | undefined;
    const spareDisksOf: BackupContext["spareDisksOf"] = (directory) => {
      dataDisks = system.space && { ...system.space, directory };
    };
    const disk = sparingDataDisks(system.disk, () => dataDisks);
    const archive = await openArchive(flags, { ...system, disk }, bar.update);
    return await COMMANDS[verb]({ ...system, flags, archive, spareDisksOf, print, warn }).finally(() =>
      archive.store.close?.(),
    );
  } catch (error) {
    const problem = problemOf(error);
    warn(problem.message);
    if (flags.json) print("", problem);
    return 1;
  } finally {
    bar.end();
  }
}

/** A mistake here, such as an unset variable in a script, must not turn the command against a running server. */
function checkDirectories({ dataDir, dataLogDir }: BackupFlags): void {
  if (dataDir === "" || dataLogDir === "")
    throw new BackupRejectedError("usage", "The name of a data directory is empty");
  if (dataLogDir && dataDir === undefined)
    throw new BackupRejectedError("usage", "--data-log-dir needs --data-dir");
  // A server would not see what is restored into version-2/version-2, and would start empty.
  for (const path of [dataDir, dataLogDir].flatMap((provided) => (provided ? resolve(provided) : []))) {
    if (basename(path) === "version-2")
      throw new BackupRejectedError(
        "usage",
        `Name the directory above version-2, as zoo.cfg does: ${dirname(path)}`,
      );
  }
}

/** Names an expected error. Any other is a bug, and is thrown again. */
function problemOf(error: unknown): { error: string; message: string } {
  if (error instanceof BackupRejectedError) return { error: error.kind, message: error.message };
  if (error instanceof CliError)
    return { error: error.code === "UNREACHABLE" ? "unreachable" : "usage", message: error.message };
  if (error instanceof InvalidQueryError) return { error: "usage", message: error.message };
  const message = error instanceof StartRejectedError ? error.message : fileProblem(error);
  if (message === undefined) throw error;
  return { error: "disk", message };
}

/** The real disk, clock and terminal. */
export function thisMachine(variables: Variables): BackupSystem {
  return {
    variables,
    disk: createNodeDisk(),
    space: { measure: diskSpace, isSameDisk, awaitRoom: () => sleep(GIVE_WAY_MS) },
    clock: nodeClock,
    rng: nodeRng,
    prompt: terminalPrompt(),
  };
}
