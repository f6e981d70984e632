import { type Disk, DiskError, type Log } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { MembershipFiles } from "./membership-files.ts";

/**
 * Stores the configuration in {@link MembershipFiles} if the file system allows it. A configuration file is often
 * mounted so that it cannot be replaced. That is logged but not fatal, because the configuration is also in the data,
 * and a restarted server learns it from the others.
 */
export class MembershipKeeper {
  readonly #files: MembershipFiles;
  readonly #configFile: string;
  readonly #log: Log;
  /** The failure is logged once until a write succeeds, since every reconfig would repeat it. */
  #isRejectionReported = false;

  constructor(config: Config, disk: Disk, log: Log) {
    this.#files = new MembershipFiles(config, disk);
    this.#configFile = config.joining?.membersFile ?? config.files.configFile ?? "";
    this.#log = log;
  }

  /** Runs `write`. If the disk rejects it, this method logs a warning and resolves nevertheless. */
  async update(write: (files: MembershipFiles) => Promise<void>): Promise<void> {
    try {
      await write(this.#files);
      this.#isRejectionReported = false;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (this.#isRejectionReported) return;
      this.#isRejectionReported = true;
      this.#log.warn(
        { file: this.#configFile, code: error.code },
        `reconfigs cannot be saved in ${this.#configFile}: ${error.message}. The server goes on; after a restart it will use ` +
          "the servers that this file lists. To keep reconfigs, make the file and its directory writable",
      );
    }
  }
}
