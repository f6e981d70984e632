import type { Disk } from "../../base/ports.ts";
import type { Lineage } from "../../core/zab/lineage/lineage.ts";
import type { Peer } from "../../core/zab/peer.ts";
import type { PeerReady } from "../../core/zab/peer-io.ts";
import { EPOCH_MAX } from "../../protocol/zxid.ts";
import { epochFile } from "../../storage/directory/epoch-files.ts";
import { type FileContent, StagedFiles } from "../../storage/directory/staged-files.ts";
import type { SafetyFiles } from "./safety/safety-files.ts";

/**
 * Stores a member's epochs and lineage. Each file is staged before it is needed, so a leader change waits for three
 * flushes in series, as Apache's does: the leader's acceptedEpoch, a follower's, and then currentEpoch on both.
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

  /** Prepares for the next election. */
  stageNextEpoch(): void {
    this.#stage(epochFile("acceptedEpoch", this.#nextEpoch));
  }

  /** A member that has missed an epoch learns from a candidate's which one comes next. */
  candidateSeen(epoch: number): void {
    if (epoch > this.#peer.acceptedEpoch && epoch < EPOCH_MAX)
      this.#stage(epochFile("acceptedEpoch", epoch + 1));
  }

  async store({ accepted, lineage, current }: NonNullable<PeerReady["epochs"]>): Promise<void> {
    if (accepted !== undefined) {
      this.#stage(this.#lineageFile(lineage ?? this.#peer.lineage!.latest));
      this.#stage(epochFile("currentEpoch", accepted));
      await this.#files.replace([epochFile("acceptedEpoch", accepted)]);
    }
    this.stageNextEpoch();
    const files: FileContent[] = [];
    if (lineage !== undefined) {
      await this.#safetyFiles.removeStandaloneRecord();
      files.push(this.#lineageFile(lineage));
    }
    if (current !== undefined) files.push(epochFile("currentEpoch", current));
    if (files.length > 0) await this.#files.replace(files);
  }

  /** Performs one flush for the machine to time. It never rejects. */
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
