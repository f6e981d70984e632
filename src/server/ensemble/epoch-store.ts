import type { Disk } from "../../base/ports.ts";
import type { Lineage } from "../../core/zab/lineage/lineage.ts";
import type { Peer } from "../../core/zab/peer.ts";
import type { PeerReady } from "../../core/zab/peer-io.ts";
import { EPOCH_MAX } from "../../protocol/zxid.ts";
import { epochFile } from "../../storage/directory/epoch-files.ts";
import { type FileContent, StagedFiles } from "../../storage/directory/staged-files.ts";
import type { SafetyFiles } from "./safety/safety-files.ts";

/**
 * Stores a member's epochs and lineage. `acceptedEpoch` is the member's promise not to follow a leader of an earlier
 * epoch, and `currentEpoch` says whose history it has. `DurableQueue` acknowledges neither before it is on disk.
 *
 * These writes delay every leader change, so each file is *staged*: its expected content is flushed to a temporary file
 * in advance, and storing it then takes only a rename and a flush of the directory. A wrong prediction costs only time.
 * A leader change thus waits for three flushes in series, as Apache's does: the leader's acceptedEpoch, a follower's,
 * and then currentEpoch on both.
 *
 * The *lineage* lists the recent epochs of the member's history, and lets it recognise a leader that lacks committed
 * txns (`core/zab/lineage/lineage.ts`).
 */
export class EpochStore {
  readonly #files: StagedFiles;
  readonly #safetyFiles: SafetyFiles;
  readonly #peer: Peer;

  /** @param directory `DataDirectory.snapDir` */
  constructor(disk: Disk, directory: string, safetyFiles: SafetyFiles, peer: Peer) {
    this.#files = new StagedFiles(disk, directory);
    this.#safetyFiles = safetyFiles;
    this.#peer = peer;
  }

  /** Stages the epoch that the next leader will probably propose, which is one above this member's `acceptedEpoch`. */
  stageNextEpoch(): void {
    this.#stage(epochFile("acceptedEpoch", this.#nextEpoch));
  }

  /**
   * Corrects the staged `acceptedEpoch` when a vote shows a candidate's epoch. If that is higher than this member's,
   * the member has missed an epoch, and the next leader will probably propose the one after the candidate's.
   */
  candidateSeen(epoch: number): void {
    if (epoch > this.#peer.acceptedEpoch && epoch < EPOCH_MAX)
      this.#stage(epochFile("acceptedEpoch", epoch + 1));
  }

  async store({ accepted, lineage, current }: NonNullable<PeerReady["epochs"]>): Promise<void> {
    // A member that accepts an epoch will store its lineage and `currentEpoch` after the synchronisation. Those two
    // files are staged now, while `acceptedEpoch` is being flushed.
    if (accepted !== undefined) {
      this.#stage(this.#lineageFile(lineage ?? this.#peer.lineage!.latest));
      this.#stage(epochFile("currentEpoch", accepted));
      await this.#files.replace([epochFile("acceptedEpoch", accepted)]);
    }
    this.stageNextEpoch();
    // The lineage is replaced first, because a start ignores a lineage that is older than `currentEpoch`.
    const files: FileContent[] = [];
    if (lineage !== undefined) {
      await this.#safetyFiles.removeStandaloneRecord();
      files.push(this.#lineageFile(lineage));
    }
    if (current !== undefined) files.push(epochFile("currentEpoch", current));
    if (files.length > 0) await this.#files.replace(files);
  }

  /** Flushes a staged file, so that the state machine can measure how long the disk takes. It never rejects. */
  async probe(): Promise<void> {
    await this.#files.stage(epochFile("currentEpoch", this.#nextEpoch));
  }

  /** Resolves when the writes in the background have ended. */
  settled(): Promise<void> {
    return this.#files.settled();
  }

  get #nextEpoch(): number {
    return Math.min(this.#peer.acceptedEpoch + 1, EPOCH_MAX);
  }

  #stage(file: FileContent): void {
    if (!this.#files.isStaged(file)) void this.#files.stage(file);
  }

  #lineageFile(lineage: Lineage): FileContent {
    return this.#safetyFiles.lineageFile(
      lineage,
      this.#peer.view.committed,
      this.#peer.promises.timingToStore,
    );
  }
}
