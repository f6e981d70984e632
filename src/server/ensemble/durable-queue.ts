import { Fifo } from "../../base/fifo.ts";
import type { DurableSend, EpochsStored, JobDone, PeerReady, StorageJob } from "../../core/zab/peer-io.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/**
 * The parts of a Ready that write to the disk or wait for it. A *Ready* is the work that the state machine has decided
 * on in one turn of the event loop. Its *jobs* are storage operations such as truncating the log.
 */
export type DurableWork = Pick<PeerReady, "append" | "sendAfterPersist" | "epochs" | "memberships" | "jobs">;

export interface DurableQueueOptions {
  readonly send: (sends: readonly DurableSend[]) => void;
  readonly storeMemberships: (memberships: NonNullable<PeerReady["memberships"]>) => Promise<void>;
  readonly storeEpochs: (epochs: NonNullable<PeerReady["epochs"]>) => Promise<void>;
  readonly perform: (job: StorageJob) => Promise<JobDone>;
  /** Reports to the state machine that epochs have been stored or a storage job has finished. */
  readonly step: (input: EpochsStored | JobDone) => void;
  /** The disk has failed: this server cannot continue. */
  readonly failed: (error: unknown) => void;
}

interface Item {
  /** The entry waits until the log is durable up to this zxid. */
  readonly barrier: Zxid;
  readonly generation: number;
  readonly work: DurableWork;
}

const NOTHING = 0 as Zxid;

/**
 * Makes sure that a server acknowledges only what is on its disk. A leader commits a write once a quorum has
 * acknowledged it. If an ACK left before its txn was flushed, a power failure could lose a write that a client has seen
 * succeed. An epoch that was acknowledged and then forgotten could likewise give two leaders a quorum.
 *
 * There is one entry for each Ready, handled strictly in order. An entry runs when the log is durable up to its last
 * append. It then stores its configurations and epochs, sends its packets, and performs its jobs. An entry with only
 * packets, such as a follower's ACK, runs synchronously, so all packets that one log write releases are sent together.
 */
export class DurableQueue {
  readonly #options: DurableQueueOptions;
  readonly #items = new Fifo<Item>();
  #isBusy = false;
  /** The entry that is being performed. It never rejects. */
  #inProgress: Promise<void> = Promise.resolve();
  #isStopped = false;
  /**
   * Counts the entries with jobs. A job can truncate the log, after which a zxid that was durable before says nothing
   * about new appends. Zxids are therefore compared only within one generation.
   */
  #generation = 0;
  /** The last zxid that was appended in the current generation. */
  #appended: Zxid = NOTHING;
  #durable: Zxid = NOTHING;
  /** The generation to which `#durable` belongs. It advances when the jobs of an entry have finished. */
  #durableGeneration = 0;

  constructor(options: DurableQueueOptions) {
    this.#options = options;
  }

  /** The number of entries that wait. */
  get size(): number {
    return this.#items.length;
  }

  /** Call this once for every Ready, in order. The caller passes the Ready's `append` to the log itself. */
  add(work: DurableWork): void {
    const last = work.append.at(-1);
    if (last !== undefined) this.#appended = last.zxid;
    if (isNothing(work) || this.#isStopped) return;
    this.#items.push({ barrier: this.#appended, generation: this.#generation, work });
    if (work.jobs.length > 0) {
      this.#generation++;
      this.#appended = NOTHING;
    }
    this.#run();
  }

  /** The log is durable up to `zxid`. */
  persisted(zxid: Zxid): void {
    this.#durable = zxid;
    this.#run();
  }

  /** Drops all waiting entries. Resolves when the one in progress has finished. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#items.drain();
    await this.#inProgress;
  }

  #run(): void {
    while (!this.#isBusy && this.#items.length > 0) {
      const { barrier, generation, work } = this.#items.peek()!;
      if (generation === this.#durableGeneration && barrier > this.#durable) return;
      this.#items.shift();
      if (work.epochs === undefined && work.memberships === undefined && work.jobs.length === 0) {
        this.#options.send(work.sendAfterPersist);
      } else {
        this.#isBusy = true;
        this.#inProgress = this.#perform(work);
      }
    }
  }

  async #perform({ epochs, memberships, sendAfterPersist, jobs }: DurableWork): Promise<void> {
    const { send, storeMemberships, storeEpochs, perform, step, failed } = this.#options;
    try {
      if (memberships !== undefined) await storeMemberships(memberships);
      if (epochs !== undefined) await storeEpochs(epochs);
      if (this.#isStopped) return;
      if (memberships !== undefined || epochs !== undefined) {
        step({ kind: "epochsStored", accepted: epochs?.accepted, current: epochs?.current });
      }
      send(sendAfterPersist);
      for (const job of jobs) {
        const done = await perform(job);
        if (this.#isStopped) return;
        step(done);
      }
    } catch (error) {
      void this.stop();
      failed(error);
      return;
    }
    if (jobs.length > 0) {
      this.#durableGeneration++;
      this.#durable = NOTHING;
    }
    this.#isBusy = false;
    this.#run();
  }
}

function isNothing({ sendAfterPersist, epochs, memberships, jobs }: DurableWork): boolean {
  return (
    sendAfterPersist.length === 0 && epochs === undefined && memberships === undefined && jobs.length === 0
  );
}
