import { Buffer } from "node:buffer";
import type { Disk } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import type { QuorumView } from "../../core/quorum/quorum-view.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import type { DataDirectory } from "../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../storage/directory/epoch-files.ts";
import {
  AWAITING_LEADER,
  INITIALIZE_MARKER,
  installNames,
  logNames,
  pathIn,
  snapshotNames,
} from "../../storage/directory/file-names.ts";
import { recordedCommit } from "../../storage/directory/safety-record.ts";
import { MembershipFiles } from "../ensemble/membership-files.ts";

/**
 * `data`: a history, which may be damaged. `snapshots`: a history whose whole log is lost, as with the disk of
 * `dataLogDir`. `traces`: no history, but signs of having been a member.
 */
export type DiskContents = "data" | "snapshots" | "traces" | "nothing";

/** The files that a server reads and writes before it joins. Each write is durable before the next begins. */
export class JoinFiles {
  readonly #config: Config;
  readonly #disk: Disk;
  readonly #directory: DataDirectory;

  constructor(config: Config, disk: Disk, directory: DataDirectory) {
    this.#config = config;
    this.#disk = disk;
    this.#directory = directory;
  }

  async contents(): Promise<DiskContents> {
    const names = await this.#disk.list(this.#directory.snapDir);
    const hasLogs = logNames(await this.#disk.list(this.#directory.logDir)).length > 0;
    const hasEpoch = names.includes("currentEpoch");
    // A member that has lost only its snapshots is repaired as decision 44 describes.
    if (hasLogs && hasEpoch) return "data";
    const snapshots = [...snapshotNames(names), ...installNames(names)];
    if (snapshots.length > 0) {
      const committed = hasLogs ? undefined : await recordedCommit(this.#disk, this.#directory.snapDir);
      return committed !== undefined && snapshots.every(({ zxid }) => zxid < committed)
        ? "snapshots"
        : "data";
    }
    const hasJoined = names.includes(AWAITING_LEADER) || this.#config.ensemble.membership!.version > 0;
    return hasLogs || hasEpoch || hasJoined ? "traces" : "nothing";
  }

  /** Whether an operator has confirmed that there is no data anywhere. Recovery removes the file. */
  async hasInitializeMarker(): Promise<boolean> {
    return (await this.#disk.size(pathIn(this.#directory.dataLogDir, INITIALIZE_MARKER))) !== undefined;
  }

  /** Lets recovery begin with an empty tree, even with `db.autocreate=false`. */
  writeInitializeMarker(): Promise<void> {
    return writeAtomically(this.#disk, this.#directory.dataLogDir, INITIALIZE_MARKER, new Uint8Array(0));
  }

  /** Takes the vote from this server until a leader of at least this epoch has sent it the data. */
  async awaitLeader(epoch: number): Promise<void> {
    const { snapDir } = this.#directory;
    const epochs = new EpochFiles(this.#disk, snapDir);
    await writeAtomically(this.#disk, snapDir, AWAITING_LEADER, new Uint8Array(0));
    if (epoch > ((await epochs.readAccepted()) ?? 0)) await epochs.writeAccepted(epoch);
  }

  /** Writes `myid`, which ties the disk to the id, and which tools and Apache read. */
  async writeId(): Promise<void> {
    const { dataDir } = this.#directory;
    if ((await this.#disk.size(pathIn(dataDir, "myid"))) !== undefined) return;
    await writeAtomically(this.#disk, dataDir, "myid", Buffer.from(`${this.#config.files.serverId}\n`));
  }

  /** Replaces the stored configuration. Resolves with the server's settings for it. */
  async storeMembers(view: QuorumView): Promise<Config> {
    const config = this.#config;
    const dynamicConfigFile = await new MembershipFiles(config, this.#disk).replace(view);
    const listed = view.committed.servers.find(({ id }) => id === config.files.serverId);
    return {
      ...config,
      joining: { ...config.joining!, membersFrom: "members.cfg" },
      ensemble: {
        ...config.ensemble,
        dynamicConfigFile,
        membership: view.committed,
        lastSeenMembership: view.lastSeen,
        peerType: listed?.peerType ?? "participant",
      },
    };
  }
}
