import type { Log } from "../../../base/ports.ts";
import type { Database } from "../../../core/tree/database.ts";
import { lastCommitted, predecessorsIn } from "../../../core/zab/lineage/lineage.ts";
import { ZXID_NONE, ZXID_ZERO, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import type { DataDirectory } from "../../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../../storage/directory/epoch-files.ts";
import { openEpochs } from "../../../storage/directory/epoch-rules.ts";
import { logName } from "../../../storage/directory/file-names.ts";
import { lowerLogMark, updateLogMark } from "../../../storage/directory/log-mark.ts";
import { clearLogTail } from "../../../storage/log/log-tail-repair.ts";
import type { Recovered } from "../../../storage/recovery/recovery.ts";
import { DamagedFiles } from "../../../storage/repair/damaged-files.ts";
import { type Damage, diagnose } from "../../../storage/repair/diagnosis.ts";
import { GapFilling } from "../../../storage/repair/gap-filling.ts";
import { HoleFilling } from "../../../storage/repair/hole-filling.ts";
import { findExtent, type LogExtent } from "../../../storage/repair/log-extent.ts";
import { type DataFiles, findGap, findHole, type LogHole } from "../../../storage/repair/log-hole.ts";
import type { StorageFactory } from "../../disk/storage-factory.ts";
import type { HostPorts } from "../../host-ports.ts";
import type { Timeline } from "../../observability/timeline.ts";
import { SafetyFiles } from "../safety/safety-files.ts";
import type { SuspectedLoss } from "./resume-rule.ts";

const REPAIRED = "repaired the log with txns from other servers";
const NO_DIGEST = "no voter has a matching digest or the txns that seem to be missing";
const NO_QUORUM = "all voters run, and the intact ones cannot supply the end of this log";
const MANUAL = "See docs/guides/recovery.md";
/** If at most this many bytes follow zeroed sectors, a write cache that ignores flushes can explain them. */
const LOST_FLUSH_BYTES_MAX = 32 * 1024;

/**
 * Assesses the damage in a member's files, and writes the repair (docs/internals/repair.md#repair-of-a-damaged-member).
 * `RecordFetcher` gets the lost records from the other members. Once the member runs, this class changes files only
 * within storage jobs.
 *
 * Records are lost either in a *hole* inside a log file, or in a *gap* between two files. The *commit record* is the
 * last txn that the member has noted as committed (`CommitRecorder`). A *storage job* is an operation on the files that
 * the state machine has requested, such as a reload of the data.
 */
export class DataRepair {
  readonly damagedFiles: DamagedFiles;
  /**
   * Collects the records for the first hole or gap in the log. It is undefined if only a leader's snapshot can help.
   */
  filling: HoleFilling | GapFilling | undefined;
  /** The last txn that the member can read, and whether it is certain that the member has logged no later one. */
  extent: LogExtent = { lastZxid: ZXID_NONE, isExact: false };
  /** Set if the damage may be harmless, so that the member may continue without the lost records. */
  suspectedLoss: SuspectedLoss | undefined;
  /** The last txn that the member can read and knows to be committed. */
  committed: Zxid = ZXID_NONE;
  /** Set by `RecordFetcher` when the member is to continue with the data that it can read (`resume-rule.ts`). */
  isResuming = false;
  readonly #storageFactory: StorageFactory;
  readonly #files: DataFiles;
  readonly #epochs: EpochFiles;
  readonly #log: Log;
  readonly #findLogLoss: ((lastZxid: Zxid, wasCut: boolean) => Promise<Damage | undefined>) | undefined;
  #damage: Damage | undefined;
  #onDamage: (() => void) | undefined;
  #timeline: Timeline | undefined;

  /** @param findLogLoss examines the end of the log, which a hole has kept the start from reaching */
  constructor(
    storageFactory: StorageFactory,
    directory: DataDirectory,
    { disk, clock, log }: HostPorts,
    findLogLoss?: (lastZxid: Zxid, wasCut: boolean) => Promise<Damage | undefined>,
  ) {
    this.#findLogLoss = findLogLoss;
    this.#storageFactory = storageFactory;
    this.#files = { disk, directory, recordBytesMax: storageFactory.recordBytesMax };
    this.#epochs = new EpochFiles(disk, directory.snapDir);
    this.#log = log;
    this.damagedFiles = new DamagedFiles(this.#files, clock.now().wallMs);
  }

  get isDamaged(): boolean {
    return this.#damage !== undefined;
  }

  /** Whether the next reload of the data has something to write. */
  get isReady(): boolean {
    return this.filling?.result !== undefined || this.isResuming;
  }

  /**
   * Reports and assesses the damage, and returns the empty data with which the member waits. It first marks
   * `currentEpoch` so that Apache refuses to start here, because Apache would silently stop reading at the damage.
   */
  async begin(damage: Damage): Promise<Recovered<Database>> {
    this.#log.error(
      {},
      `the data of this server is damaged: ${damage.finding} The server fetches what it has lost from the other ` +
        `servers, and neither leads nor serves until then. ${MANUAL}`,
    );
    await this.#epochs.fence();
    const hole = await findHole(this.#files, damage);
    const gap = await findGap(this.#files, damage, hole);
    const { disk, directory } = this.#files;
    const current = (await this.#epochs.readCurrent())!;
    const accepted = (await this.#epochs.readAccepted())!;
    const safetyFiles = new SafetyFiles(disk, directory.snapDir, this.#log);
    const { lineage, committed } = await safetyFiles.read({ current, accepted });
    // Apache keeps no commit record, and leaves an existing one out of date.
    const isCurrent = lineage.epochs.length > 0 && committed > ZXID_ZERO;
    this.#assess(damage, hole, await findExtent(this.#files, accepted), isCurrent ? committed : undefined);
    this.committed = lastCommitted({ lineage, committed, lastZxid: this.extent.lastZxid });
    this.#damage = damage;
    this.filling = gap ? new GapFilling(gap, predecessorsIn(lineage)) : hole && new HoleFilling(hole);
    this.isResuming = false;
    this.#onDamage?.();
    return this.#noData();
  }

  /**
   * Sets {@link extent} and {@link suspectedLoss}. A `tornTail` is zeroed sectors in the log that a power failure could
   * have left. If the commit record lies beyond them, they have destroyed committed txns.
   * @param committed the commit record, or undefined if the member has none that is up to date
   */
  #assess(damage: Damage, hole: LogHole | undefined, extent: LogExtent, committed: Zxid | undefined): void {
    const { tornTail, suspectAfter, logEnd } = damage;
    const { lastZxid, isExact } = extent;
    const hasEnd = !tornTail && logEnd === undefined && (committed ?? ZXID_ZERO) <= lastZxid;
    this.extent = { lastZxid, isExact: isExact && hasEnd };
    this.suspectedLoss = logEnd === "short" ? "short" : suspectAfter === undefined ? undefined : "digest";
    if (tornTail === undefined) return;
    const isSmall = hole !== undefined && hole.usedBytes <= LOST_FLUSH_BYTES_MAX;
    const isCommitted = committed !== undefined && committed > tornTail.lastZxid;
    if (isSmall || (committed !== undefined && !isCommitted)) {
      this.suspectedLoss = isCommitted ? "lost-flush" : "torn";
      this.extent = { lastZxid: tornTail.lastZxid, isExact: false };
    } else this.suspectedLoss = isCommitted ? "zeroed" : "unknown";
  }

  /** Called once the member is put together. @param onDamage called when a repair has uncovered further damage */
  observe(timeline: Timeline, onDamage: () => void): void {
    this.#timeline = timeline;
    this.#onDamage = onDamage;
    timeline.add("start", "warn", `The data is damaged: ${this.#damage?.finding}`);
  }

  /** Writes the repair if one is ready, and recovers. `repairedEpoch` is the currentEpoch once no damage is left. */
  async reload(): Promise<Recovered<Database> & { readonly repairedEpoch?: number }> {
    if (!this.isReady) return this.#noData();
    // If only the tree digest has suggested a loss and no records have arrived, no file changes. The recovery then
    // finds the same mismatch again, which is tolerated. Any other damage begins a new repair.
    const isFilled = this.filling?.result !== undefined;
    const tolerated = isFilled ? undefined : this.#damage?.suspectAfter;
    const isShort = this.suspectedLoss === "short";
    if (tolerated === undefined && !isShort) await this.#repairLogFile();
    const { disk, directory } = this.#files;
    const { recovered, damage } = await diagnose(this.#storageFactory.recover(directory));
    const isTolerated = tolerated !== undefined && damage?.suspectAfter === tolerated;
    if (damage !== undefined && !isTolerated) return await this.begin(damage);
    const { lastZxid, logTail } = recovered!;
    // The hole may have hidden a loss at the end. A log that was cut at its hole is as short as an older copy.
    const loss = isShort || isTolerated ? undefined : await this.#findLogLoss?.(lastZxid, !isFilled);
    if (loss !== undefined) return await this.begin(loss);
    const { current } = await openEpochs(this.#epochs, directory.snapDir, lastZxid);
    await updateLogMark(disk, directory, logTail.empty);
    if (isTolerated) await this.#continueUnrepaired(NO_DIGEST, "Compare it with the others");
    else if (isShort) await this.#continueUnrepaired(NO_QUORUM, "Writes that no voter's log has are lost");
    else await this.#finish(`its log is intact up to ${zxidText(lastZxid)}`);
    return { ...recovered!, repairedEpoch: current };
  }

  /** Ends the repair, because a leader's snapshot has been installed. */
  replaced(zxid: Zxid): Promise<void> {
    return this.#finish(`it has taken the leader's data as of ${zxidText(zxid)}`);
  }

  /** Logs that the member is still waiting. @param silent the voters from which it has not heard */
  remind(silent: readonly number[]): void {
    const resumes =
      this.suspectedLoss === "short" ? " It also resumes once all voters run with their logs." : "";
    const advice =
      resumes + (silent.length === 0 ? "" : ` Start or reconnect server ${silent.join(" and ")}.`);
    this.#log.error(
      {},
      `the data of this server is still damaged: ${this.#damage?.finding} It needs a server that has the lost ` +
        `records, or a leader that has every txn up to ${zxidText(this.extent.lastZxid)}.${advice} If there is ` +
        `neither, run \`menagerie recover\`. ${MANUAL}`,
    );
  }

  async #repairLogFile(): Promise<void> {
    const filling = this.filling!;
    if (filling instanceof GapFilling) {
      const { firstZxid, bytes, records } = filling.result!;
      await this.damagedFiles.addLog(firstZxid, bytes);
      this.#log.info({ file: logName(firstZxid), txns: records }, REPAIRED);
      return;
    }
    const { hole, result } = filling;
    const place = { file: hole.file.name, offset: hole.offset };
    if (result !== undefined) {
      await this.damagedFiles.repair(hole, result.bytes);
      this.#log.info({ ...place, txns: result.records }, REPAIRED);
      return;
    }
    await this.damagedFiles.keepCopy(hole.file.name);
    // The log is cut now, and not at the next append. The member is about to vote without the txns behind the zeros, so
    // they must not reappear after a crash.
    const { disk, directory } = this.#files;
    const tail = this.#damage!.tornTail!;
    await lowerLogMark(disk, directory, tail.empty);
    await clearLogTail(disk, directory.logDir, tail);
    this.#log.warn(
      place,
      "no server can fill the zeroed sectors: the log is cut there, as after a power failure",
    );
  }

  async #continueUnrepaired(reason: string, advice: string): Promise<void> {
    await this.#epochs.unfence();
    this.#damage = undefined;
    const text = `${reason}, so this server goes on with the data that it has`;
    this.#log.error({}, `${text}. ${advice}. ${MANUAL}`);
    this.#timeline?.add("start", "warn", `The data is not repaired: ${text}`);
  }

  async #finish(how: string): Promise<void> {
    await this.#epochs.unfence();
    this.#damage = this.filling = undefined;
    const kept = `The old files are kept as ${this.damagedFiles.prefix}* in version-2: check the disk, then delete them`;
    this.#log.warn({}, `the data of this server is repaired: ${how}. ${kept}`);
    this.#timeline?.add("start", "warn", `The data is repaired: ${how}. ${kept}`);
  }

  #noData(): Recovered<Database> {
    return {
      target: this.#storageFactory.createDatabase(),
      lastZxid: ZXID_NONE,
      origin: "untrusted-empty",
      snapshotZxid: undefined,
      recordsReplayed: 0,
      logTail: { lastZxid: ZXID_NONE, torn: [], unterminated: [], empty: [] },
      skippedSnapshots: [],
      notices: [],
    };
  }
}
