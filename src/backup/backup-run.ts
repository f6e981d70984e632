import type { Rng } from "../base/ports.ts";
import { epochOf, type Zxid, zxidText } from "../protocol/zxid.ts";
import { isOutOfSpace } from "../storage/disk-errors.ts";
import {
  type BackupArchive,
  type Catalog,
  isDamage,
  isPartial,
  isReadable,
  type Part,
} from "./backup-archive.ts";
import { BackupRejectedError, damagedSource, isRejection } from "./backup-rejected-error.ts";
import { type Branch, isStandalone, MAIN_BRANCH, startOf } from "./branches.ts";
import { type Checkpoint, type Creation, mismatchOf } from "./checkpoint.ts";
import { nextFullName, nextIncrementName } from "./format/part-name.ts";
import { encodeTxns, type Txns } from "./format/txn-stream.ts";
import { isRestoredSince } from "./holes.ts";
import { counted } from "./progress.ts";
import { gapRecordOf, protectedSeries } from "./protected-series.ts";
import { prune } from "./retention.ts";
import type { Source } from "./source.ts";
import { contradicts } from "./verify/last-changes.ts";
import { NewTxns } from "./verify/new-txns.ts";
import { type VerifiedSeries, verifySeries } from "./verify/verify-series.ts";

const START_OVER =
  'If this is the right data, run "menagerie backup --full" once without --keep, or use another location';

/** Verifying this much takes little time, however small the tree is. */
const INCREMENTS_BYTES_MIN = 1024 * 1024;
/** Opening a part costs about as much as reading this. */
const PART_BYTES_MIN = 8 * 1024;

/** When a full backup is taken, and how many are kept. */
export interface BackupPolicy {
  /** Takes a full backup. Without `keepCount`, it does so even of data that is foreign to the older backups. */
  readonly isFull?: boolean | undefined;
  /** Takes a full backup if the last one is at least this old. 0 means never. */
  readonly fullIntervalMs?: number;
  /** The time between two scheduled backups. */
  readonly intervalMs?: number;
  /** How many full backups are kept with their incremental ones. By default all are. */
  readonly keepCount?: number | undefined;
  /** Also removes the old series of this branch that another ensemble may have written. */
  readonly forcesPrune?: boolean | undefined;
  /** Stores damaged data as a partial backup instead of rejecting it. */
  readonly allowsPartial?: boolean | undefined;
  /** Begins a new branch for a source that has diverged from its own, instead of rejecting it. */
  readonly mayBranch?: boolean;
}

/** What a source's log proves about a branch. It proves nothing if it has a gap, or if the newest series is damaged. */
export type Ancestry = "continues" | "diverged" | "unknown";

/**
 * What lies between a full backup and the one before it. In a `hole`, a member lacks the log, and nothing else suggests
 * that it is a copy. Pruning treats both kinds of gap alike, but a restore mentions only a `divergence`.
 */
type Gap = "none" | "hole" | "divergence";

/** The newest series of a location, verified together with the source's txns after it. */
interface Series extends VerifiedSeries {
  readonly chain: Part[];
  readonly txns: NewTxns;
}

/** One backup into one branch. Its methods throw BackupRejectedError. */
export class BackupRun {
  readonly added: Part[] = [];
  readonly warnings: string[] = [];
  readonly #source: Source;
  readonly #archive: BackupArchive;
  readonly #rng: Rng;
  readonly #branch: string | undefined;
  readonly #newestName: string | undefined;
  readonly #catalog: Catalog;
  /** The catalog without partial backups, which say nothing about the data that a source should have. */
  readonly #complete: Catalog;
  /** False if the series before the new full backup may belong to another history. */
  #mayPrune = true;

  /** @param newestName the last part of the whole location */
  constructor(
    source: Source,
    archive: BackupArchive,
    rng: Rng,
    { id, catalog }: Pick<Branch, "id" | "catalog">,
    newestName: string | undefined,
  ) {
    this.#branch = id === MAIN_BRANCH ? undefined : id;
    this.#newestName = newestName;
    this.#source = source;
    this.#archive = archive;
    this.#rng = rng;
    this.#catalog = catalog;
    this.#complete = catalog.filter((entry) => !isPartial(entry));
  }

  /** Whether the source's log leads from the newest backup to its data. */
  async ancestryOf(now: Checkpoint): Promise<Ancestry> {
    const series = await this.#verifyNewest(now, true);
    try {
      if (series !== undefined && this.#checkContinuation(series, now)) return "continues";
      this.#requireRelated(series, now);
      return "unknown";
    } catch (error) {
      if (isRejection(error, "diverged", "foreign")) return "diverged";
      throw error;
    }
  }

  /** Rejects a source that cannot have a common origin with the backups, such as a server that has lost its data. */
  async requireCommonOrigin(now: Checkpoint): Promise<void> {
    this.#requireRelated(await this.#verifyNewest(now, false), now, now.oldest !== null);
  }

  /** @param acceptsLag stores a source that is behind the backups, unless its tree contradicts them */
  async take(
    now: Checkpoint,
    { isFull, fullIntervalMs = 0, allowsPartial }: BackupPolicy,
    acceptsLag: boolean,
    others: readonly Branch[],
  ): Promise<Checkpoint> {
    if (now.damage !== undefined) {
      if (!allowsPartial) throw damagedSource(this.#source.name, now.damage);
      return this.#addFull(now, "none", { allowsPartial });
    }
    // After a partial backup, only a new series can become the newest one.
    const isContinued = !isFull && this.#complete.at(-1) === this.#catalog.at(-1);
    const series = await this.#verifyNewest(now, true);
    this.#requireRelated(series, now, acceptsLag && series !== undefined);
    const gap = () => this.#gapBefore(series, now, others);
    if (series === undefined) return this.#addFull(now, await gap());
    let regularMs: number | undefined;
    if (isContinued) {
      if (!(await this.#catchUp(series, now))) return this.#addFull(now, await gap());
      const first = series.chain[0]!;
      const sinceMs = first.regularMs ?? first.to.timeMs;
      // A time far in the future stems from a wrong clock, and must not put the next full backup off until then.
      if (fullIntervalMs === 0 || Math.abs(now.timeMs - sinceMs) < fullIntervalMs) {
        if (!isOutgrown(series.chain)) return now;
        regularMs = sinceMs;
      }
    }
    // The log is checked first. Once stored, a diverged backup would end the branch, and the next run would prune the rest.
    const isBehind = now.zxid < series.chain.at(-1)!.to.zxid;
    if (isBehind && (await contradicts(this.#source, this.#archive, series.chain)))
      throw this.#diverged("it has other writes than they do");
    const isConnected = isContinued || (!isBehind && this.#checkContinuation(series, now));
    const full = await this.#addFull(now, isConnected ? "none" : await gap(), { regularMs }).catch(
      (error) => {
        // The incremental backup is stored, and a long series only costs time.
        if (regularMs === undefined || !(isRejection(error, "disk") || isOutOfSpace(error))) throw error;
        this.warnings.push(
          "This backup is complete, but its disk has no room to begin a new series: add space",
        );
      },
    );
    if (full === undefined) return now;
    // This closes the gap between the old series and the new one, so that every point in time can be restored.
    await this.#closeGap(series.chain, full).catch((error) => {
      if (!isRejection(error, "log-gone", "diverged", "foreign", "missing")) throw error;
      this.#mayPrune = error.kind === "log-gone";
      this.warnings.push(
        error.kind === "missing"
          ? `The previous series was not extended up to this backup, because ${error.message}`
          : `This backup does not continue the one before it (${error.kind}): no point in between can be restored`,
      );
    });
    return full;
  }

  /** Removes the old series that cannot belong to another ensemble. */
  async prune(
    { keepCount, fullIntervalMs = 0, intervalMs = 0, forcesPrune }: BackupPolicy,
    now: Checkpoint,
    others: readonly Branch[],
  ): Promise<string[]> {
    if (keepCount === undefined || !this.#mayPrune || now.damage !== undefined) return [];
    const warn = (text: string) => void this.warnings.push(text);
    const shared = new Set(others.flatMap(({ catalog }) => catalog));
    const own = [...this.#catalog.filter((entry) => !shared.has(entry)), ...this.added];
    const keepsByAge = (keepCount - 1) * fullIntervalMs >= Math.max(intervalMs, 1);
    const kept = forcesPrune ? new Set<string>() : protectedSeries(own, others, now, keepsByAge);
    const retention = { keepCount, fullIntervalMs, nowMs: now.timeMs, protectedSeries: kept };
    return prune(this.#archive, own, retention, warn);
  }

  async #verifyNewest(now: Checkpoint, isContinued: boolean): Promise<Series | undefined> {
    const newest = this.#complete.at(-1);
    if (newest === undefined) return undefined;
    try {
      return await this.#verify(this.#archive.chainTo(newest, this.#catalog), now, isContinued);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.warnings.push(`A full backup was needed, because ${error.message}`);
      return undefined;
    }
  }

  /** Verifies the stored parts, and with `isContinued` replays the source's txns up to `to` after them. */
  async #verify(chain: Part[], to: Checkpoint, isContinued: boolean): Promise<Series> {
    const after = chain.at(-1)!.to.zxid;
    const hasTxns = isContinued && to.zxid > after;
    const txns = new NewTxns(hasTxns ? () => this.#source.txns(after, to.zxid) : async function* () {});
    const next = hasTxns ? { txns, znodes: to.znodes } : undefined;
    const verified = await verifySeries(this.#archive, chain, {
      sought: to.oldest,
      next,
    });
    return { ...verified, chain, txns };
  }

  async #closeGap(chain: Part[], full: Checkpoint): Promise<void> {
    this.#requireReached(chain.at(-1)!.to.zxid, full);
    await this.#extend(await this.#verify(chain, full, true), full);
  }

  /** Brings the series up to `now`. Returns false if the source no longer has the txns for that. */
  async #catchUp(series: Series, now: Checkpoint): Promise<boolean> {
    try {
      if (now.zxid !== series.chain.at(-1)!.to.zxid || mismatchOf(series.totals, now) !== undefined)
        await this.#extend(series, now);
      return true;
    } catch (error) {
      if (!isRejection(error, "log-gone")) throw error;
      const reason = isRestoredSince(series.chain.at(-1)!.to, now)
        ? "the tree was restored since the last one. That is expected after a restore"
        : `the log does not reach back to the last one: ${error.message}`;
      this.warnings.push(`A full backup was needed, because ${reason}`);
      return false;
    }
  }

  /**
   * Whether a source that no log connects to the last backup may be a copy, instead of having only purged its log. That
   * begins no branch, because a restored original looks the same.
   */
  async #gapBefore(series: Series | undefined, now: Checkpoint, others: readonly Branch[]): Promise<Gap> {
    const end = this.#complete.findLast(isReadable)?.to;
    if (end === undefined || mismatchOf(end, now) === undefined) return "none";
    if (series === undefined || now.zxid < end.zxid || isRestoredSince(end, now)) return "divergence";
    // Only a member receives snapshots. Any other source that has a new tree and lacks the log was probably restored.
    const areMembers = [end, now].every((each) => each.servers !== undefined && !isStandalone(each));
    if (!isSameTree(end, now) && !areMembers) return "divergence";
    // A data directory has no tree id, and a machine that is cloned with its memory keeps it.
    const hasClone = others.some(({ parts }) => parts.at(-1)!.to.treeId === now.treeId);
    if (hasClone || (await contradicts(this.#source, this.#archive, series.chain))) return "divergence";
    return isSameTree(end, now) ? "none" : "hole";
  }

  async #addFull(
    now: Checkpoint,
    gap: Gap,
    { allowsPartial, regularMs }: Pick<BackupPolicy, "allowsPartial"> & Pick<Part, "regularMs"> = {},
  ): Promise<Checkpoint> {
    const archive = this.#archive;
    archive.progress("Copying the tree");
    const { checkpoint: to, chunks, close } = await this.#source.snapshot();
    try {
      // A running server can find damage at any time.
      if (to.damage !== undefined && !allowsPartial) throw damagedSource(this.#source.name, to.damage);
      const name = nextFullName(this.#newestName, this.#rng);
      // A copy of a machine can start with an old clock, whose correction must not end the protection of the series.
      const lastGapMs = Math.max(to.timeMs, this.#complete.findLast(isReadable)?.to.timeMs ?? 0);
      const record = gapRecordOf(this.#catalog);
      // The source can be restored between its checkpoint and its snapshot.
      const found = isSameTree(now, to) ? gap : "divergence";
      const lastDivergence = found === "divergence" ? name : (record.lastDivergence ?? null);
      const header = {
        name,
        parent: null,
        ...(this.#branch && { branch: this.#branch, branchStart: startOf(this.#catalog) ?? name }),
        ...(found === "none" ? record : { lastGap: name, lastGapMs, lastDivergence }),
        ...(regularMs !== undefined && { regularMs }),
        from: { zxid: to.zxid, timeMs: to.timeMs },
        to,
      };
      const content = counted(chunks, "Writing a full backup", to.snapshotBytes, archive.progress);
      const verify = (part: Part) => verifySeries(archive, [part]);
      this.added.push(await archive.add(header, content, verify));
      return to;
    } finally {
      close?.();
    }
  }

  async #extend(series: Series, to: Checkpoint): Promise<void> {
    const { chain, txns } = series;
    const {
      name: parent,
      to: { zxid, timeMs },
    } = chain.at(-1)!;
    this.#requireContinuation(series, to);
    const header = {
      name: nextIncrementName(parent, this.#rng),
      parent,
      ...(this.#branch && { branch: this.#branch }),
      ...gapRecordOf(chain),
      from: { zxid, timeMs },
      to,
    };
    const part = await this.#archive.add(header, encodeTxns(this.#reported(txns)), async (stored) => {
      // The txns have been replayed already. Reading verifies that the store holds the same bytes.
      for await (const _piece of this.#archive.read(stored, "Reading the backup back"));
    });
    chain.push(part);
    this.added.push(part);
  }

  async *#reported(txns: NewTxns): Txns {
    let count = 0;
    for await (const txn of txns.read()) {
      this.#archive.progress("Writing the new txns", ++count, txns.count);
      yield txn;
    }
  }

  /** Rejects a source that has diverged. Returns false if its log does not reach back to the series. */
  #checkContinuation(series: Series, now: Checkpoint): boolean {
    try {
      this.#requireContinuation(series, now);
      return true;
    } catch (error) {
      if (isRejection(error, "log-gone")) return false;
      throw error;
    }
  }

  /** Rejects new txns that do not fit the series, or do not lead to `to`. */
  #requireContinuation({ txns, digests, totals }: Series, to: Checkpoint): void {
    if (digests.first?.index === 0 && digests.firstVerdict === "differs")
      throw this.#diverged(`its txn ${zxidText(digests.first.zxid)} was made for other data than theirs`);
    if (txns.failure !== undefined) throw txns.failure;
    // The source did continue the backups, but its log lacks the end of an epoch, which zxids do not show.
    if (digests.firstVerdict === "agrees" && !digests.laterAgree)
      throw new BackupRejectedError(
        "log-gone",
        `Txns before ${zxidText(to.zxid)} are missing, or have digests in two charsets`,
      );
    const mismatch = mismatchOf(totals, to);
    if (mismatch !== undefined) throw this.#diverged(`continuing them gives ${mismatch}`);
  }

  /** Rejects a source that is foreign to the backups or behind them. For a damaged series, the headers are used. */
  #requireRelated(series: Series | undefined, now: Checkpoint, mayBeBehind = false): void {
    const last = this.#complete.findLast(isReadable);
    if (last === undefined) return;
    if (now.oldest !== null && now.oldest.czxid <= last.to.zxid) this.#requireKnown(now.oldest, series);
    if (!mayBeBehind) this.#requireReached(last.to.zxid, now);
  }

  #requireReached(zxid: Zxid, now: Checkpoint): void {
    if (now.zxid < zxid)
      throw this.#diverged(`it is at ${zxidText(now.zxid)}, behind their ${zxidText(zxid)}`);
  }

  /** A znode that is older than the last backup must be in it, or have been brought back from an earlier one. */
  #requireKnown(oldest: Creation, series: Series | undefined): void {
    if (series?.hasSought) return;
    const known = this.#complete.filter(isReadable).map(({ to }) => to.oldest);
    if (known.some((creation) => creation?.czxid === oldest.czxid && creation.ctime === oldest.ctime)) return;
    const problem = `The backups in ${this.#archive.store.location} are foreign to ${this.#source.name}`;
    throw new BackupRejectedError("foreign", `${problem}: they lack its oldest znode. ${START_OVER}`);
  }

  #diverged(detail: string): BackupRejectedError {
    const problem = `The data of ${this.#source.name} has diverged from the backups in ${this.#archive.store.location}`;
    return new BackupRejectedError("diverged", `${problem}: ${detail}. ${START_OVER}`);
  }
}

/** Each backup replays the newest series, so that ends once its incremental backups are larger than its full one. */
function isOutgrown([full, ...increments]: readonly Part[]): boolean {
  const bytes = increments.reduce((sum, part) => sum + Math.max(part.bytes, PART_BYTES_MIN), 0);
  return bytes > Math.max(full!.bytes, INCREMENTS_BYTES_MIN);
}

/** Whether two checkpoints record no restart, restore or election between them. */
function isSameTree(a: Checkpoint, b: Checkpoint): boolean {
  return a.treeId === b.treeId && a.restoreId === b.restoreId && epochOf(a.zxid) === epochOf(b.zxid);
}
