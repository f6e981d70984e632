import type { Timer } from "../../../base/ports.ts";
import type { Zxid } from "../../../protocol/zxid.ts";
import type { SafetyFiles } from "./safety-files.ts";

/** The record is at most this far behind after a crash of the process. */
const WRITE_INTERVAL_MS = 100;
/** Under load only every tenth write is flushed, so that the txn log has the disk to itself. */
const WRITES_PER_SYNC = 10;

/** Records the last committed txn in the background. No client waits for it. */
export class CommitRecorder {
  readonly #files: SafetyFiles;
  readonly #timer: Timer;
  readonly #failed: (error: unknown) => void;
  #wanted: Zxid;
  #written: Zxid;
  #unsynced = 0;
  #cancel: (() => void) | undefined;
  #writing: Promise<void> | undefined;
  #isStopped = false;

  constructor(files: SafetyFiles, timer: Timer, stored: Zxid, failed: (error: unknown) => void) {
    this.#files = files;
    this.#timer = timer;
    this.#wanted = this.#written = stored;
    this.#failed = failed;
  }

  record(committed: Zxid): void {
    if (committed === this.#wanted) return;
    this.#wanted = committed;
    this.#schedule();
  }

  /** Makes the last record durable and closes the file. */
  async stop(): Promise<void> {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#cancel?.();
    await this.#writing;
    await this.#write();
    await this.#files.close().catch(this.#failed);
  }

  #schedule(): void {
    if (this.#cancel !== undefined || this.#isStopped) return;
    this.#cancel = this.#timer.after(WRITE_INTERVAL_MS, () => {
      this.#writing = this.#write().then(() => {
        this.#cancel = undefined;
        if (this.#wanted !== this.#written || this.#unsynced > 0) this.#schedule();
      });
    });
  }

  async #write(): Promise<void> {
    const isIdle = this.#wanted === this.#written;
    this.#written = this.#wanted;
    try {
      if (!isIdle) {
        await this.#files.writeCommitted(this.#written);
        this.#unsynced++;
      }
      if (this.#unsynced < (isIdle || this.#isStopped ? 1 : WRITES_PER_SYNC)) return;
      this.#unsynced = 0;
      await this.#files.syncCommitted();
    } catch (error) {
      this.#unsynced = 0;
      this.#failed(error);
    }
  }
}
