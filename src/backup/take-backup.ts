import type { Rng } from "../base/ports.ts";
import type { Database } from "../core/tree/database.ts";
import { epochOf, type Zxid, zxidText } from "../protocol/zxid.ts";
import {
  type BackupArchive,
  type Catalog,
  isDamage,
  isPartial,
  isReadable,
  type Part,
} from "./backup-archive.ts";
import { BackupRejectedError, damagedSource, isRejection } from "./backup-rejected-error.ts";
import { type Checkpoint, type Creation, mismatchOf, topCreations } from "./checkpoint.ts";
import { nextFullName, nextIncrementName } from "./format/part-name.ts";
import { encodeTxns, type Txns } from "./format/txn-stream.ts";
import { counted } from "./progress.ts";
import { restoreChain } from "./restore-backup.ts";
import { prune } from "./retention.ts";
import type { Source } from "./source.ts";

const START_OVER =
  'If this is the right data, run "menagerie backup --full" once without --keep, or use another location';

/** When a full backup is taken, and how many are kept. */
export interface BackupPolicy {
  /** Takes a full backup. Without `keepCount`, it does so even of data that is foreign to the older backups. */
  readonly isFull?: boolean | undefined;
  /** Takes a full backup if the last one is at least this old. 0 means never. */
  readonly fullIntervalMs?: number;
  /** How many full backups are kept with their incremental ones. By default all are. */
  readonly keepCount?: number | undefined;
  /** Stores damaged data as a partial backup instead of rejecting it. */
  readonly allowsPartial?: boolean | undefined;
}

/** What one backup has done. */
export interface BackupResult {
  /** The data that the location now ends with. */
  readonly checkpoint: Checkpoint;
  /** Empty if nothing was new. */
  readonly added: readonly Part[];
  readonly removed: readonly string[];
  readonly warnings: readonly string[];
}

/**
 * Adds the source's new txns to the archive, or a full backup where that is due or necessary. It succeeds only if the
 * stored backup has been restored in memory and equals the source. Only then are old backups removed. A partial backup,
 * which the result's `checkpoint.damage` shows, never removes or continues another.
 *
 * @throws BackupRejectedError, DiskError
 */
export async function takeBackup(
  source: Source,
  archive: BackupArchive,
  rng: Rng,
  policy: BackupPolicy = {},
): Promise<BackupResult> {
  const run = new BackupRun(source, archive, rng, await archive.catalog());
  const checkpoint = await run.take(policy);
  const removed = await run.prune(policy, checkpoint);
  return { checkpoint, added: run.added, removed, warnings: run.warnings };
}

/** The newest series of a location, restored to its end. */
interface Series {
  readonly chain: Part[];
  readonly database: Database;
}

class BackupRun {
  readonly added: Part[] = [];
  readonly warnings: string[] = [];
  readonly #source: Source;
  readonly #archive: BackupArchive;
  readonly #rng: Rng;
  readonly #catalog: Catalog;
  /** The catalog without partial backups, which say nothing about the data that a source should have. */
  readonly #complete: Catalog;
  #hasDiverged = false;

  constructor(source: Source, archive: BackupArchive, rng: Rng, catalog: Catalog) {
    this.#source = source;
    this.#archive = archive;
    this.#rng = rng;
    this.#catalog = catalog;
    this.#complete = catalog.filter((entry) => !isPartial(entry));
  }

  async take({ isFull, keepCount, fullIntervalMs = 0, allowsPartial }: BackupPolicy): Promise<Checkpoint> {
    const series = await this.#restoreNewest();
    const now = await this.#source.checkpoint();
    if (now.damage !== undefined) {
      if (!allowsPartial) throw damagedSource(this.#source.name, now.damage);
      return this.#addFull(true);
    }
    // A nightly "--full --keep" must not replace the good backups with those of a server that has lost its data.
    if (!isFull || keepCount !== undefined) this.#requireRelated(series, now);
    if (series === undefined) return this.#addFull();
    // After a partial backup, only a new series can become the newest one.
    if (!isFull && this.#complete.at(-1) === this.#catalog.at(-1)) {
      if (!(await this.#catchUp(series, now))) return this.#addFull();
      if (fullIntervalMs === 0 || now.timeMs - series.chain[0]!.to.timeMs < fullIntervalMs) return now;
    }
    const full = await this.#addFull();
    // This closes the gap between the old series and the new one, so that every point in time can be restored.
    await this.#extend(series, full).catch((error) => {
      if (!isRejection(error, "log-gone", "diverged", "foreign")) throw error;
      this.#hasDiverged = error.kind !== "log-gone";
      this.warnings.push(
        `This backup does not continue the one before it (${error.kind}): no point in between can be restored`,
      );
    });
    return full;
  }

  async prune({ keepCount, fullIntervalMs = 0 }: BackupPolicy, now: Checkpoint): Promise<string[]> {
    if (keepCount === undefined || this.#hasDiverged || now.damage !== undefined) return [];
    const retention = { keepCount, fullIntervalMs, nowMs: now.timeMs };
    const warn = (text: string) => void this.warnings.push(text);
    return prune(this.#archive, [...this.#catalog, ...this.added], retention, warn);
  }

  async #restoreNewest(): Promise<Series | undefined> {
    const newest = this.#complete.at(-1);
    if (newest === undefined) return undefined;
    try {
      const chain = this.#archive.chainTo(newest, this.#catalog);
      return { chain, database: (await restoreChain(this.#archive, chain)).database };
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.warnings.push(`A full backup was needed, because ${error.message}`);
      return undefined;
    }
  }

  /** Brings the series up to `now`. Returns false if the source no longer has the txns for that. */
  async #catchUp(series: Series, now: Checkpoint): Promise<boolean> {
    try {
      if (mismatchOf(series.database, now) !== undefined) await this.#extend(series, now);
      return true;
    } catch (error) {
      if (!isRejection(error, "log-gone")) throw error;
      this.warnings.push(
        `A full backup was needed, because the log does not reach back to the last one: ${error.message}`,
      );
      return false;
    }
  }

  async #addFull(allowsPartial = false): Promise<Checkpoint> {
    const archive = this.#archive;
    archive.progress("Copying the tree");
    const { checkpoint: to, chunks } = await this.#source.snapshot();
    // A running server can find damage at any time.
    if (to.damage !== undefined && !allowsPartial) throw damagedSource(this.#source.name, to.damage);
    const name = nextFullName(this.#catalog.at(-1)?.name, this.#rng);
    const header = { name, parent: null, from: { zxid: to.zxid, timeMs: to.timeMs }, to };
    const content = counted(chunks, "Writing a full backup", to.snapshotBytes, archive.progress);
    this.added.push(await archive.add(header, content, (part) => restoreChain(archive, [part])));
    return to;
  }

  async #extend({ chain, database }: Series, to: Checkpoint): Promise<void> {
    const {
      name: parent,
      to: { zxid, timeMs },
    } = chain.at(-1)!;
    this.#requireReached(zxid, to);
    const header = { name: nextIncrementName(parent, this.#rng), parent, from: { zxid, timeMs }, to };
    const part = await this.#archive.add(
      header,
      encodeTxns(this.#checkedTxns(database, to)),
      async (stored) => {
        // The txns were restored on their way to the store. Reading verifies that it holds the same bytes.
        for await (const _piece of this.#archive.read(stored, "Reading the backup back"));
      },
    );
    chain.push(part);
    this.added.push(part);
  }

  /** Applies the new txns to the restored data as they pass. If they do not fit it, the part is never completed. */
  async *#checkedTxns(database: Database, to: Checkpoint): Txns {
    const after = database.lastProcessedZxid;
    const total = epochOf(after) === epochOf(to.zxid) ? to.zxid - after : undefined;
    let [count, hasAgreed] = [0, false];
    for await (const txn of this.#source.txns(after, to.zxid)) {
      database.replay(txn);
      const verdict = database.validateLastTxn();
      hasAgreed ||= verdict === "agrees";
      // The source did continue the backups, but its log lacks the end of an epoch, which zxids do not show.
      if (hasAgreed && verdict === "differs")
        throw new BackupRejectedError(
          "log-gone",
          `Txns before ${zxidText(database.lastProcessedZxid)} are missing`,
        );
      if (count === 0 && verdict === "differs") {
        throw this.#diverged(
          `its txn ${zxidText(database.lastProcessedZxid)} was made for other data than theirs`,
        );
      }
      this.#archive.progress("Writing the new txns", ++count, total);
      yield txn;
    }
    const mismatch = mismatchOf(database, to);
    if (mismatch !== undefined) throw this.#diverged(`continuing them gives ${mismatch}`);
  }

  /** Rejects a source that is foreign to the backups or behind them. For a damaged series, the headers are used. */
  #requireRelated(series: Series | undefined, now: Checkpoint): void {
    const last = this.#complete.findLast(isReadable);
    if (last === undefined) return;
    if (now.oldest !== null && now.oldest.czxid <= last.to.zxid) this.#requireKnown(now.oldest, series);
    this.#requireReached(last.to.zxid, now);
  }

  #requireReached(zxid: Zxid, now: Checkpoint): void {
    if (now.zxid < zxid)
      throw this.#diverged(`it is at ${zxidText(now.zxid)}, behind their ${zxidText(zxid)}`);
  }

  /** A znode that is older than the last backup must be in it, or have been brought back from an earlier one. */
  #requireKnown(oldest: Creation, series: Series | undefined): void {
    const known = [
      ...(series ? topCreations(series.database) : []),
      ...this.#complete.filter(isReadable).map(({ to }) => to.oldest),
    ];
    if (known.some((creation) => creation?.czxid === oldest.czxid && creation.ctime === oldest.ctime)) return;
    const problem = `The backups in ${this.#archive.store.location} are foreign to ${this.#source.name}`;
    throw new BackupRejectedError("foreign", `${problem}: they lack its oldest znode. ${START_OVER}`);
  }

  #diverged(detail: string): BackupRejectedError {
    const problem = `The data of ${this.#source.name} has diverged from the backups in ${this.#archive.store.location}`;
    return new BackupRejectedError("diverged", `${problem}: ${detail}. ${START_OVER}`);
  }
}
