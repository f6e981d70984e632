import { writeChunks } from "../../backup/locations/disk-streams.ts";
import { encodeSnapshot } from "../../backup/snapshot-stream.ts";
import type { Disk } from "../../base/ports.ts";
import type { Database } from "../../core/tree/database.ts";
import { epochOf } from "../../protocol/zxid.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { type DataDirectory, settleNames } from "../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../storage/directory/epoch-files.ts";
import {
  AWAITING_LEADER,
  installNames,
  logNames,
  pathIn,
  snapshotName,
  snapshotNames,
} from "../../storage/directory/file-names.ts";
import { LOG_MARK } from "../../storage/directory/log-mark.ts";
import { SetAside } from "../../storage/set-aside/set-aside.ts";

const EPOCH_FILES = ["acceptedEpoch", "currentEpoch"];

/**
 * Changes the locked files of a stopped member. Nothing is deleted: the old files are set aside, and no server
 * purges them. After a crash at any point, a start finds the old data, the new data or damage, and never a part that
 * looks complete.
 */
export class MemberFiles {
  readonly #disk: Disk;
  readonly #directory: DataDirectory;
  readonly #set: SetAside;

  /** @param set the name of the set that gets the old files */
  constructor(disk: Disk, directory: DataDirectory, set: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#set = new SetAside({ disk, directory }, set);
  }

  /** Makes `seed` the only data, and returns the path of its snapshot. A standalone server gets no epoch files. */
  async install(seed: Database, isMember: boolean): Promise<string> {
    const disk = this.#disk;
    const { snapDir } = this.#directory;
    const name = snapshotName(seed.lastProcessedZxid, "");
    const epochs = new EpochFiles(disk, snapDir);
    await settleNames(disk, this.#directory);
    // A snapshot of this name is from an earlier run, and is about to be overwritten.
    for (const file of [...EPOCH_FILES, name])
      if ((await disk.size(pathIn(snapDir, file))) !== undefined) await this.#set.copy(file);
    if (isMember) await epochs.writeAccepted(epochOf(seed.lastProcessedZxid));
    // This is the commit point: the seed is the newest snapshot, and every log record is older.
    await writeAtomically(disk, snapDir, name, (file) => writeChunks(file, encodeSnapshot(seed)));
    const names = (await disk.list(snapDir)).filter((other) => other !== name);
    await this.#set.moveInOrder(namesOf(installNames(names)));
    await this.#setLogsAside(names);
    await this.#set.moveInOrder(namesOf(snapshotNames(names)));
    await this.#set.moveInOrder(names.filter((other) => isSafetyState(other) || other === AWAITING_LEADER));
    if (isMember) await epochs.writeCurrent(epochOf(seed.lastProcessedZxid));
    else await this.#set.moveInOrder(EPOCH_FILES.filter((file) => names.includes(file)));
    return pathIn(snapDir, name);
  }

  /**
   * Leaves the member without data and without a vote until a leader has synchronized it.
   *
   * @param keepsAcceptedEpoch whether that file is valid. It is the member's promise not to follow an older leader.
   */
  async discard(keepsAcceptedEpoch: boolean): Promise<void> {
    const disk = this.#disk;
    const { snapDir } = this.#directory;
    await settleNames(disk, this.#directory);
    await writeAtomically(disk, snapDir, AWAITING_LEADER, new Uint8Array(0));
    const names = await disk.list(snapDir);
    // Oldest first, and snapshots before logs: a snapshot without its log would pass for complete data.
    await this.#set.moveInOrder(namesOf(snapshotNames(names)).reverse());
    await this.#setLogsAside(names);
    await this.#set.moveInOrder(namesOf(installNames(names)));
    const epochFiles = keepsAcceptedEpoch ? ["currentEpoch"] : EPOCH_FILES;
    await this.#set.moveInOrder(names.filter((name) => isSafetyState(name) || epochFiles.includes(name)));
  }

  /** The mark of the newest log goes first. Otherwise a crash would leave files that report a lost log. */
  async #setLogsAside(snapDirNames: readonly string[]): Promise<void> {
    await this.#set.moveInOrder(snapDirNames.filter((name) => name === LOG_MARK));
    await this.#set.moveInOrder(namesOf(logNames(await this.#disk.list(this.#directory.logDir))));
  }
}

/** Whether a server has stored in this file why it must not vote or serve. The operator's choice supersedes that. */
function isSafetyState(name: string): boolean {
  return name.startsWith("safety.") && name !== LOG_MARK;
}

function namesOf(files: readonly { readonly name: string }[]): string[] {
  return files.map(({ name }) => name);
}
