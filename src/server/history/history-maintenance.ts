import { ActorJournal } from "../../history/actor-journal.ts";
import type { HistoryReader } from "../../history/history-reader.ts";
import { nextZxid, type Zxid } from "../../protocol/zxid.ts";
import { logNames, snapshotNames } from "../../storage/directory/file-names.ts";
import { diskFor } from "../disk/optional-disks.ts";
import type { HistoryContext } from "./history-context.ts";
import { WorkShare } from "./work-share.ts";

/** Limits the journal of a member that receives snapshots so often that it never purges. */
const SPARED_JOURNAL_BYTES = 256 * 1024 * 1024;

/** Writes the files in the directory `history`, away from the path of requests. */
export class HistoryMaintenance {
  readonly journal: ActorJournal;
  readonly #context: HistoryContext;
  readonly #reader: HistoryReader;
  readonly #share: WorkShare;
  #indexing: Promise<void> | undefined;
  #saving: Promise<void> = Promise.resolve();
  #savedThrough: Zxid;

  constructor(context: HistoryContext, reader: HistoryReader) {
    const { ports, storage, machine } = context;
    this.#context = context;
    this.#reader = reader;
    this.journal = new ActorJournal(diskFor(ports, "history"), storage.directory.logDir);
    this.#savedThrough = storage.recovered.lastZxid;
    // A follower is also busy with the txns of other members' clients.
    const requests = () => machine().stats.packetsReceived + machine().database.lastProcessedZxid;
    this.#share = new WorkShare(ports, requests);
  }

  /** Indexes the finished parts of the log, and removes what belongs to purged parts. */
  updateIndex(): Promise<void> {
    this.#indexing ??= this.#index()
      .catch((error) => {
        if (!this.#share.isStopped) throw error;
      })
      .finally(() => {
        this.#indexing = undefined;
      });
    return this.#indexing;
  }

  /** Adds the sessions that the audit log has seen since the last call to the journal. */
  saveWriters(): Promise<void> {
    const { audit, machine } = this.#context;
    const save = (): Promise<void> => {
      const from = nextZxid(this.#savedThrough);
      // A member without a leader shows an empty tree. Its zxid 0 would put the next writers into the journal's first
      // file, where a search by their zxids does not look.
      this.#savedThrough = machine().database.lastProcessedZxid || this.#savedThrough;
      return this.journal.append(audit.takeWriters(), from);
    };
    this.#saving = this.#saving.then(save, save);
    return this.#saving;
  }

  /** Ends the indexing, and completes the journal. */
  async stop(): Promise<void> {
    this.#share.stop();
    await this.#indexing;
    await this.saveWriters();
  }

  async #index(): Promise<void> {
    const { ports, storage } = this.#context;
    await this.#reader.index.update((work) => this.#share.run(work));
    const disk = diskFor(ports, "history");
    const [log] = logNames(await disk.list(storage.directory.logDir));
    const snapshot = snapshotNames(await disk.list(storage.directory.snapDir)).at(-1);
    if (log === undefined) return;
    // A purge keeps the log that leads up to the oldest snapshot. Without that log, the snapshot came from the leader,
    // and the other members still have the earlier txns, whose authors only this member knows.
    const isPurged = snapshot === undefined || log.zxid <= snapshot.zxid;
    await this.journal.prune(log.zxid, isPurged ? 0 : SPARED_JOURNAL_BYTES);
  }
}
