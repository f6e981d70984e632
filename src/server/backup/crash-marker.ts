import { type Disk, DiskError } from "../../base/ports.ts";
import { pathIn } from "../../storage/directory/file-names.ts";

const NAME = "backup.running";

/**
 * A file in `dataDir` that exists while a scheduled backup runs. Its size is the number of backups in a row that the
 * process has not survived. It needs no fsync, because it only has to outlive the process.
 */
export class CrashMarker {
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, dataDir: string) {
    this.#disk = disk;
    this.#path = pathIn(dataDir, NAME);
  }

  /** The number of backups in a row during which the process has ended. */
  async crashes(): Promise<number> {
    return (await this.#disk.size(this.#path).catch(ignoreDiskError)) ?? 0;
  }

  /** Runs a backup. A full disk must not prevent it, so the marker is optional. */
  async during<T>(backup: () => Promise<T>): Promise<T> {
    await this.#write((await this.crashes()) + 1).catch(ignoreDiskError);
    try {
      return await backup();
    } finally {
      await this.#disk.remove(this.#path).catch(ignoreDiskError);
    }
  }

  async #write(bytes: number): Promise<void> {
    const file = await this.#disk.create(this.#path);
    await file.write(new Uint8Array(bytes).fill(0x0a), 0).finally(() => file.close());
  }
}

export function ignoreDiskError(error: unknown): undefined {
  if (!(error instanceof DiskError)) throw error;
  return undefined;
}
