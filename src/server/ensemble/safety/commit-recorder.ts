import type { DiskFile } from "../../../base/ports.ts";
import { CHANGE_BOUNDS } from "../../../core/zab/lineage/lineage-codec.ts";
import type { CommitRecord } from "../../../core/zab/lineage/lineage-tracker.ts";
import { writeAtomically } from "../../../storage/directory/atomic-file.ts";
import { pathIn } from "../../../storage/directory/file-names.ts";
import { COMMITTED, encodeSafetyRecord } from "../../../storage/directory/safety-record.ts";
import type { HostPorts } from "../../host-ports.ts";

/** The record is at most this far behind after a crash of the process. */
const WRITE_INTERVAL_MS = 100;
/** Under load only every tenth write is flushed, so that the txn log has the disk to itself. */
const WRITES_PER_SYNC = 10;

/**
 * Records the last committed txn in `safety.committed`. With that record, the member can later prove that a leader
 * lacks an acknowledged write (docs/internals/repair.md#the-evidence). The file is written in the background, and no
 * client waits for it: a record that lags proves less, but nothing false.
 */
export class CommitRecorder {
  readonly #ports: HostPorts;
  readonly #directory: string;
  #file: DiskFile | undefined;
  /** The newest record. It is the same object as `#written` while there is nothing to write. */
  #wanted: CommitRecord;
  #written: CommitRecord;
  /** The number of writes since the last flush. */
  #unsynced = 0;
  #cancel: (() => void) | undefined;
  #writing: Promise<void> | undefined;
  #isStopped = false;
  #stopping: Promise<void> | undefined;

  /** @param directory `DataDirectory.snapDir` */
  constructor(ports: HostPorts, directory: string, { committed, committedChange }: CommitRecord) {
    this.#ports = ports;
    this.#directory = directory;
    this.#wanted = this.#written = { committed, committedChange };
  }

  /** Schedules a write if the record has changed. `committedChange` is the last committed txn that changed a znode. */
  record({ committed, committedChange }: CommitRecord): void {
    if (committed !== this.#wanted.committed || committedChange !== this.#wanted.committedChange)
      this.#wanted = { committed, committedChange };
    this.#schedule();
  }

  /** Makes the last record durable and closes the file. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel?.();
    await this.#writing;
    await this.#write();
    await this.#file?.close().catch((error: unknown) => this.#failed(error));
  }

  #schedule(): void {
    const isDue = this.#wanted !== this.#written || this.#unsynced > 0;
    if (!isDue || this.#cancel !== undefined || this.#isStopped) return;
    this.#cancel = this.#ports.timer.after(WRITE_INTERVAL_MS, () => {
      this.#writing = this.#write().then(() => {
        this.#cancel = undefined;
        this.#schedule();
      });
    });
  }

  async #write(): Promise<void> {
    const isIdle = this.#wanted === this.#written;
    this.#written = this.#wanted;
    try {
      if (!isIdle) {
        const { disk } = this.#ports;
        const { committed, committedChange } = this.#written;
        const bytes = encodeSafetyRecord((writer) => {
          writer.writeZxid(committed);
          CHANGE_BOUNDS.write(writer, committedChange ?? { min: committed, max: committed });
        });
        // The first write replaces the whole file. Later ones overwrite it in place, which is atomic within one sector.
        await (this.#file?.write(bytes, 0) ?? writeAtomically(disk, this.#directory, COMMITTED, bytes));
        this.#file ??= await disk.openWrite(pathIn(this.#directory, COMMITTED));
        this.#unsynced++;
      }
      if (this.#unsynced < (isIdle || this.#isStopped ? 1 : WRITES_PER_SYNC)) return;
      this.#unsynced = 0;
      await this.#file?.sync();
    } catch (error) {
      this.#failed(error);
    }
  }

  #failed(error: unknown): void {
    this.#unsynced = 0;
    this.#ports.log.warn({}, `the last committed txn cannot be recorded: ${(error as Error).message}`);
  }
}
