import type { Zxid } from "../../protocol/zxid.ts";
import { logName, pathIn } from "../directory/file-names.ts";
import { LOG_HEADER, LOG_HEADER_BYTES } from "../log/log-format.ts";
import { replaceLog } from "../log/log-replace.ts";
import { copyBytes, SetAside } from "../set-aside/set-aside.ts";
import { setName } from "../set-aside/set-names.ts";
import type { DataFiles, LogHole } from "./log-hole.ts";

/** Changes the files of a damaged server, and sets the old ones aside. */
export class DamagedFiles {
  readonly set: SetAside;
  readonly #files: DataFiles;

  /** @param wallMs when the repair began */
  constructor(files: DataFiles, wallMs: number) {
    this.#files = files;
    this.set = new SetAside(files, setName("damaged", wallMs));
  }

  /** What the names of the kept files start with, such as `damaged.20260102T030405678Z.`. */
  get prefix(): string {
    return `${this.set.name}.`;
  }

  /** Keeps a copy of a log file. A file with several holes is copied once, as it was found. */
  async keepCopy(name: string): Promise<void> {
    if (!(await this.set.has(name))) await this.set.copy(name);
  }

  /** Fills a hole. It writes a new file, because a hole that a crash left half filled could pass for a torn write. */
  async repair({ file: { name }, offset }: LogHole, bytes: Uint8Array): Promise<void> {
    const { disk, directory } = this.#files;
    await this.keepCopy(name);
    await replaceLog(this.#files, name, async (file) => {
      await copyBytes(disk, pathIn(directory.logDir, name), file);
      await file.write(bytes, offset);
    });
  }

  /** Writes the records of a gap as a log file of their own. The remains of a file with that name are kept. */
  async addLog(firstZxid: Zxid, records: Uint8Array): Promise<void> {
    const { disk, directory } = this.#files;
    const name = logName(firstZxid);
    if ((await disk.size(pathIn(directory.logDir, name))) !== undefined) await this.keepCopy(name);
    await replaceLog(this.#files, name, async (file) => {
      await file.write(LOG_HEADER, 0);
      await file.write(records, LOG_HEADER_BYTES);
    });
  }
}
