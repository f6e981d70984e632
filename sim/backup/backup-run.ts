import assert from "node:assert/strict";
import { BackupArchive, isReadable, type Part } from "../../src/backup/backup-archive.ts";
import { isRejection } from "../../src/backup/backup-rejected-error.ts";
import { directorySource } from "../../src/backup/directory-source.ts";
import { seriesOf } from "../../src/backup/format/part-name.ts";
import { directoryStore } from "../../src/backup/locations/directory-store.ts";
import { FileStore } from "../../src/backup/locations/file-store.ts";
import { restoreBackup, verifyBackups } from "../../src/backup/restore-backup.ts";
import { decodeSnapshot } from "../../src/backup/snapshot-stream.ts";
import { takeBackup } from "../../src/backup/take-backup.ts";
import { writeDataDirectory } from "../../src/backup/write-data-directory.ts";
import { DiskError, type Rng } from "../../src/base/ports.ts";
import { createPrng } from "../../src/base/prng.ts";
import { StartRejectedError } from "../../src/storage/start-rejected-error.ts";
import { type CrashKind, VirtualDisk } from "../virtual/virtual-disk.ts";
import { ChangingSource, modelOf } from "./changing-source.ts";

const ROUNDS = 8;
const KEEP_COUNT = 2;
const CRASHES: readonly CrashKind[] = ["lost", "kept", "torn", "reordered"];
const FAILING = ["create", "write", "sync", "rename", "remove", "syncDirectory", "read"] as const;

/**
 * Takes backups while the power fails, the disk fills or fails, the source disconnects and its log is purged. After
 * each attempt the machine crashes. Every acknowledged backup must then still exist and restore to the model's state.
 */
export class BackupSimulation {
  /** The number of attempts that a fault has aborted. */
  interrupted = 0;
  readonly #rng: Rng;
  readonly #source: ChangingSource;
  readonly #isOneFile: boolean;
  readonly #acknowledged: Part[] = [];
  readonly #seriesSeen = new Set<string>();
  #disk: VirtualDisk;

  constructor(seed: number) {
    this.#rng = createPrng(seed);
    this.#source = new ChangingSource(this.#rng).write(1);
    this.#disk = new VirtualDisk({ rng: this.#rng });
    this.#isOneFile = seed % 2 === 0;
  }

  /**
   * @param plantBug changes each disk, to prove that the checks can fail
   * @throws AssertionError if a guarantee is violated
   */
  async run(plantBug?: (disk: VirtualDisk) => void): Promise<void> {
    for (let round = 1; round <= ROUNDS; round++) {
      this.#source.write(this.#rng.below(6));
      plantBug?.(this.#disk);
      // The last round has no fault: a backup must succeed again, whatever state the earlier rounds have left.
      if (round === ROUNDS) await this.#backUp();
      else await this.#underFault(() => this.#backUp());
      this.#crash();
      await this.#checkBackups();
    }
    await this.#checkInterruptedRestore();
  }

  get #archive(): BackupArchive {
    const disk = this.#disk;
    return new BackupArchive(
      this.#isOneFile ? new FileStore(disk, this.#rng, "/b/zk.backup") : directoryStore(disk, "/b"),
    );
  }

  async #backUp(): Promise<void> {
    const policy = { isFull: this.#rng.below(5) === 0, fullIntervalMs: 9000, keepCount: KEEP_COUNT };
    this.#acknowledged.push(...(await takeBackup(this.#source, this.#archive, this.#rng, policy)).added);
  }

  /** Returns whether the work succeeded. */
  async #underFault(work: () => Promise<unknown>): Promise<boolean> {
    const disk = this.#disk;
    const rng = this.#rng;
    const source = this.#source;
    const fault = rng.below(8);
    if (fault < 4) disk.cutPowerAt(disk.changes + rng.below(fault < 2 ? 12 : 50));
    if (fault === 4) disk.capacityBytes = disk.usedBytes + rng.below(1000);
    if (fault === 5) disk.inject({ operation: this.#oneOf(FAILING), code: "EIO", skip: rng.below(3) });
    if (fault === 6) source.isBreaking = true;
    if (fault === 7) source.purgedZxid = source.written.at(-1)!.zxid;
    try {
      await work();
      return true;
    } catch (error) {
      if (
        !(
          error instanceof DiskError ||
          error instanceof StartRejectedError ||
          isRejection(error, "unreachable")
        )
      )
        throw error;
      this.interrupted++;
      return false;
    }
  }

  #crash(): void {
    this.#disk = this.#disk.reboot(this.#oneOf(CRASHES));
    this.#source.isBreaking = false;
  }

  async #checkBackups(): Promise<void> {
    const archive = this.#archive;
    const names = (await archive.catalog()).map(({ name }) => name);
    for (const name of [...names, ...this.#acknowledged.map((part) => part.name)])
      this.#seriesSeen.add(seriesOf(name));
    const kept = [...this.#seriesSeen].sort().slice(-KEEP_COUNT);
    const required = this.#acknowledged.filter(({ name }) => kept.includes(seriesOf(name)));
    for (const { name } of required) assert(names.includes(name), `the acknowledged backup ${name} is lost`);
    if (names.length > 0) assert((await verifyBackups(archive)).every(isReadable), "a backup is damaged");
    if (required.length === 0) return;
    const { from, to } = this.#oneOf(required);
    const { zxid, timeMs, model } = this.#oneOf(
      this.#source.written.filter((txn) => txn.zxid >= from.zxid && txn.zxid <= to.zxid),
    );
    const { database } = await restoreBackup(archive, this.#oneOf([{ zxid }, { timeMs }]));
    assert.deepEqual([database.lastProcessedZxid, modelOf(database)], [zxid, model]);
  }

  /** An interrupted restore leaves all data or none, and can then be repeated. */
  async #checkInterruptedRestore(): Promise<void> {
    const directories = { dataDir: "/new", dataLogDir: "/new" };
    const restore = async () =>
      writeDataDirectory(this.#disk, directories, await restoreBackup(this.#archive));
    const isAcknowledged = await this.#underFault(restore);
    this.#crash();
    if (!isAcknowledged && !this.#disk.paths().some((path) => /snapshot\.\w+$/.test(path))) await restore();
    const clock = { now: () => ({ wallMs: 0, elapsedMs: 0 }) };
    const { checkpoint, chunks } = await (
      await directorySource({ disk: this.#disk, clock }, directories)
    ).snapshot();
    assert.deepEqual(
      modelOf(await decodeSnapshot(chunks, checkpoint.zxid)),
      this.#source.written.at(-1)!.model,
    );
  }

  #oneOf<T>(choices: readonly T[]): T {
    return choices[this.#rng.below(choices.length)]!;
  }
}
