import { ActorJournal } from "../../history/actor-journal.ts";
import type { HistoryReader } from "../../history/history-reader.ts";
import { nextZxid, type Zxid } from "../../protocol/zxid.ts";
import { logNames } from "../../storage/directory/file-names.ts";
import { diskFor } from "../disk/optional-disks.ts";
import type { HistoryContext } from "./history-context.ts";
import { WorkShare } from "./work-share.ts";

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
      this.#savedThrough = machine().database.lastProcessedZxid;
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
    const [oldest] = logNames(await diskFor(ports, "history").list(storage.directory.logDir));
    if (oldest !== undefined) await this.journal.prune(oldest.zxid);
  }
}
