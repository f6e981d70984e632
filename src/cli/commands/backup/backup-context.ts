import type { BackupArchive } from "../../../backup/backup-archive.ts";
import type { DataDisks } from "../../../backup/locations/spare-data-disks.ts";
import type { ArchiveSettings } from "../../../backup/open-archive.ts";
import type { Clock, Disk, Rng } from "../../../base/ports.ts";
import type { VersionDirectories } from "../../../storage/directory/data-directory.ts";
import type { AdminFlags } from "../../frame/flags.ts";
import type { Variables } from "../../installation/script-environment.ts";

/** The exit code of a command that has done its work, but has written, listed or restored a partial backup. */
export const EXIT_PARTIAL = 3;

/** The arguments and options of the commands. `definitions/backup.ts` describes them. */
export interface BackupFlags extends ArchiveSettings, AdminFlags {
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly full?: boolean;
  readonly keep?: number;
  readonly forcePrune?: boolean;
  readonly allowPartial?: boolean;
  readonly allowUnrelated?: boolean;
  readonly branch?: string;
  readonly at?: string;
  readonly keepSessions?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** What the commands need from their machine. */
export interface BackupSystem {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly variables?: Variables;
  /** Absent unless {@link disk} is the real one. */
  readonly space?: Omit<DataDisks, "directory">;
  /** Returns the user's answer. Undefined if there is no terminal. */
  readonly prompt: ((query: string) => Promise<string>) | undefined;
}

/** Everything that one command works with. */
export interface BackupContext extends BackupSystem {
  readonly flags: BackupFlags;
  readonly archive: BackupArchive;
  /** Keeps the backup from filling the disks of these directories, if they are on this machine. */
  spareDisksOf(directory: VersionDirectories): void;
  /** Prints a line of the result: the text, or with `--json` the object if there is one. */
  print(text: string, json?: object): void;
  /** Prints a line on standard error. */
  warn(text: string): void;
}
