import type { Disk } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { BackupFlags } from "../../../src/cli/commands/backup/backup-context.ts";
import { type BackupVerb, runBackupCommand } from "../../../src/cli/commands/backup/run-backup-command.ts";
import { nodeClock } from "../../../src/server/node-ports.ts";

/** Runs the backup commands on `/backups`. The result is a line with the exit code, and then all that was printed. */
export function commandsOf(disk: Disk, admin: string) {
  const rng = createPrng(1);
  return async (verb: BackupVerb, flags: Partial<BackupFlags> = {}, answer?: string) => {
    const printed: string[] = [];
    const write = (text: string) => void printed.push(text);
    const system = {
      disk,
      rng,
      clock: nodeClock,
      prompt: answer === undefined ? undefined : async () => answer,
    };
    const all = { location: "/backups", admin, auth: ["super:super-s3cr3t"], ...flags };
    const code = await runBackupCommand(verb, all, { out: write, err: write }, system);
    return `exit ${code}\n${printed.join("")}`;
  };
}
