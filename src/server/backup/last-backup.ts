import { Buffer } from "node:buffer";
import type { BackupStore } from "../../backup/locations/store.ts";
import { decodeText } from "../../base/decode-text.ts";
import type { Disk } from "../../base/ports.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { pathIn } from "../../storage/directory/file-names.ts";
import { ignoreDiskError } from "./crash-marker.ts";

const NAME = "backup.last";

/**
 * A file in `dataDir` with the location and the name of a backup that this server has stored or seen there. The mount
 * point of a share that has gone, as after a reboot, would otherwise pass for a new location. A failure of this file
 * prevents no backup.
 */
export class LastBackup {
  readonly #disk: Disk;
  readonly #dataDir: string;

  constructor(disk: Disk, dataDir: string) {
    this.#disk = disk;
    this.#dataDir = dataDir;
  }

  /** Pruning removes a backup only after a later one is stored, so a location with neither has lost its files. */
  async hasVanished(store: BackupStore): Promise<boolean> {
    const last = await this.nameIn(store);
    return last !== undefined && (await store.names()).every((name) => name < last);
  }

  /** The recorded backup, if it is of this location. */
  async nameIn(store: BackupStore): Promise<string | undefined> {
    const bytes = await this.#disk.readFile(pathIn(this.#dataDir, NAME)).catch(ignoreDiskError);
    const [location, last] =
      bytes === undefined
        ? []
        : decodeText(bytes)
            .trim()
            .split(/\s*[\r\n]/);
    return location === store.location ? last : undefined;
  }

  async record({ location }: BackupStore, name: string): Promise<void> {
    const bytes = Buffer.from(`${location}\n${name}\n`);
    await writeAtomically(this.#disk, this.#dataDir, NAME, bytes).catch(ignoreDiskError);
  }
}
