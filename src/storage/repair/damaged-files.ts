import { Buffer } from "node:buffer";
import type { Disk, DiskFile } from "../../base/ports.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { writeAtomically } from "../directory/atomic-file.ts";
import type { DataDirectory } from "../directory/data-directory.ts";
import { installNames, logName, logNames, pathIn, snapshotNames } from "../directory/file-names.ts";
import { LOG_HEADER_BYTES, writeLogHeader } from "../log/log-format.ts";
import { fileChunks } from "./file-chunks.ts";
import type { DataFiles, LogHole } from "./log-hole.ts";

/** Changes the files of a damaged server, and keeps the old ones under names that no server reads or purges. */
export class DamagedFiles {
  /** What the names of the kept files start with, such as `damaged.20260102T030405678Z.`. */
  readonly prefix: string;
  readonly #disk: Disk;
  readonly #directory: DataDirectory;

  /** @param wallMs when the repair began */
  constructor({ disk, directory }: DataFiles, wallMs: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.prefix = `damaged.${new Date(wallMs).toISOString().replace(/[-:.]/g, "")}.`;
  }

  /** Keeps a copy of a log file. A file with several holes is copied once, as it was found. */
  async keepCopy(name: string): Promise<void> {
    const { logDir } = this.#directory;
    if ((await this.#disk.size(pathIn(logDir, this.prefix + name))) !== undefined) return;
    await writeAtomically(this.#disk, logDir, this.prefix + name, (file) => this.#copyLog(name, file));
  }

  /** Fills a hole. It writes a new file, because a hole that a crash left half filled could pass for a torn write. */
  async repair({ file: { name }, offset }: LogHole, bytes: Uint8Array): Promise<void> {
    await this.keepCopy(name);
    await this.#replaceLog(name, async (file) => {
      await this.#copyLog(name, file);
      await file.write(bytes, offset);
    });
  }

  async #replaceLog(name: string, write: (file: DiskFile) => Promise<void>): Promise<void> {
    // Apache and older tools would take `log.<zxid>.tmp` for a log file, so the new file starts under another name.
    const draft = `mended.${name}`;
    const { logDir } = this.#directory;
    await writeAtomically(this.#disk, logDir, draft, write);
    await this.#disk.rename(pathIn(logDir, draft), pathIn(logDir, name));
    await this.#disk.syncDirectory(logDir);
  }

  /** Writes the records of a gap as a log file of their own. The remains of a file with that name are kept. */
  async addLog(firstZxid: Zxid, records: Uint8Array): Promise<void> {
    const { logDir } = this.#directory;
    const name = logName(firstZxid);
    if ((await this.#disk.size(pathIn(logDir, name))) !== undefined) await this.keepCopy(name);
    const header = Buffer.alloc(LOG_HEADER_BYTES);
    writeLogHeader(header, 0);
    await this.#replaceLog(name, async (file) => {
      await file.write(header, 0);
      await file.write(records, header.length);
    });
  }

  /** If a leader's snapshot waits to be installed, moves aside the logs and snapshots that it would delete. */
  async moveReplacedAside(): Promise<void> {
    const { snapDir, logDir } = this.#directory;
    const names = await this.#disk.list(snapDir);
    if (installNames(names).length === 0) return;
    // A killed process may have left the name of the leader's snapshot in the page cache only.
    await this.#disk.syncDirectory(snapDir);
    await this.#moveAside(logDir, logNames(await this.#disk.list(logDir)));
    await this.#moveAside(snapDir, snapshotNames(names));
  }

  async #moveAside(directory: string, files: readonly { readonly name: string }[]): Promise<void> {
    for (const { name } of files) {
      await this.#disk.rename(pathIn(directory, name), pathIn(directory, this.prefix + name));
    }
    await this.#disk.syncDirectory(directory);
  }

  async #copyLog(name: string, to: DiskFile): Promise<void> {
    for await (const { bytes, position } of fileChunks(this.#disk, pathIn(this.#directory.logDir, name))) {
      await to.write(bytes, position);
    }
  }
}
