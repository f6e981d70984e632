import type { BackupArchive } from "../../backup/backup-archive.ts";
import type { ArchiveSettings } from "../../backup/open-archive.ts";
import type { Clock, Disk, Rng } from "../../base/ports.ts";

/** The exit code of a command that has done its work, but has written, listed or restored a partial backup. */
export const EXIT_PARTIAL = 3;

/** The arguments and options of the commands. `backup-program.ts` describes them. */
export interface BackupFlags extends ArchiveSettings {
  readonly json?: boolean;
  readonly admin?: string;
  readonly auth?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly full?: boolean;
  readonly keep?: number;
  readonly allowPartial?: boolean;
  readonly at?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

/** What the commands need from their machine. */
export interface BackupSystem {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly rng: Rng;
  /** Returns the user's answer. Undefined if there is no terminal. */
  readonly ask: ((query: string) => Promise<string>) | undefined;
}

/** Everything that one command works with. */
export interface BackupContext extends BackupSystem {
  readonly flags: BackupFlags;
  readonly archive: BackupArchive;
  /** Prints a line of the result: the text, or with `--json` the object if there is one. */
  print(text: string, json?: object): void;
  /** Prints a line on standard error. */
  warn(text: string): void;
}
