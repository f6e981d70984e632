import type { Log } from "../../../base/ports.ts";
import type { Database } from "../../../core/tree/database.ts";
import { ZXID_NONE, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import type { DataDirectory } from "../../../storage/directory/data-directory.ts";
import { EpochFiles } from "../../../storage/directory/epoch-files.ts";
import { openEpochs } from "../../../storage/directory/epoch-rules.ts";
import { clearLogTail } from "../../../storage/log/log-tail-repair.ts";
import type { Recovered } from "../../../storage/recovery/recovery.ts";
import { DamagedFiles } from "../../../storage/repair/damaged-files.ts";
import { type Damage, diagnose } from "../../../storage/repair/diagnosis.ts";
import { HoleFilling } from "../../../storage/repair/hole-filling.ts";
import { type DataFiles, findHole } from "../../../storage/repair/log-hole.ts";
import type { ServerFoundation } from "../../server-parts.ts";
import type { StorageKit, StoragePorts } from "../../storage-kit.ts";
import type { Timeline } from "../../timeline.ts";
import { RecordBorrower } from "./record-borrower.ts";
import type { ExchangeLinks } from "./repair-exchange.ts";

const MANUAL = 'See "Damaged data" in docs/operations.md';

/** The disk's side of a member's repair (decision 44). After the start, it changes files only within storage jobs. */
export class DataRepair {
  readonly damagedFiles: DamagedFiles;
  readonly #kit: StorageKit;
  readonly #files: DataFiles;
  readonly #epochs: EpochFiles;
  readonly #log: Log;
  #damage: Damage | undefined;
  #filling: HoleFilling | undefined;
  #isTakenAsTorn = false;
  #borrower: RecordBorrower | undefined;
  #timeline: Timeline | undefined;

  constructor(kit: StorageKit, directory: DataDirectory, { disk, clock, log }: StoragePorts) {
    this.#kit = kit;
    this.#files = { disk, directory, recordBytesMax: kit.recordBytesMax };
    this.#epochs = new EpochFiles(disk, directory.snapDir);
    this.#log = log;
    this.damagedFiles = new DamagedFiles(this.#files, clock.now().wallMs);
  }

  get isDamaged(): boolean {
    return this.#damage !== undefined;
  }

  /** The last zxid before the damage, if a power failure or a wrong digest could explain it too. */
  get doubtfulAfter(): Zxid | undefined {
    return this.#damage?.tornTail?.lastZxid ?? this.#damage?.suspectAfter;
  }

  /** The first hole in the log, or undefined if only a leader's snapshot can help. */
  get filling(): HoleFilling | undefined {
    return this.#filling;
  }

  /** Whether {@link reload} has something to write. */
  get isReady(): boolean {
    return this.#filling?.result !== undefined || this.#isTakenAsTorn;
  }

  /** Locks other versions out and reports the damage. Returns the empty data with which the member waits. */
  async begin(damage: Damage): Promise<Recovered<Database>> {
    this.#log.error(
      {},
      `the data of this server is damaged: ${damage.finding} The server fetches what it has lost from the other ` +
        `servers, and neither votes nor serves until then. ${MANUAL}`,
    );
    await this.#epochs.fence();
    const hole = await findHole(this.#files, damage);
    this.#damage = damage;
    this.#filling = hole && new HoleFilling(hole);
    this.#isTakenAsTorn = false;
    this.#borrower?.progressed();
    return this.#noData();
  }

  /** Creates the network's side of the repair, once the member is put together. */
  createBorrower(foundation: ServerFoundation, links: ExchangeLinks): RecordBorrower {
    this.#timeline = foundation.timeline;
    this.#timeline.add("start", "warn", `The data is damaged: ${this.#damage?.finding}`);
    this.#borrower = new RecordBorrower(foundation, links, this);
    return this.#borrower;
  }

  /** Decides that the unreadable end of the log was never acknowledged, or that only the digest is wrong. */
  takeAsTorn(): void {
    this.#isTakenAsTorn = true;
  }

  /** Writes the repair if one is ready, and recovers. `repairedEpoch` is the currentEpoch once no damage is left. */
  async reload(): Promise<Recovered<Database> & { readonly repairedEpoch?: number }> {
    if (!this.isReady) return this.#noData();
    const tolerated = this.#damage?.suspectAfter;
    if (tolerated === undefined) await this.#mendLog();
    const { directory } = this.#files;
    const { recovered, damage } = await diagnose(this.#kit.recover(directory));
    const isTolerated = tolerated !== undefined && damage?.suspectAfter === tolerated;
    if (damage !== undefined && !isTolerated) return await this.begin(damage);
    const { current } = await openEpochs(this.#epochs, directory.snapDir, recovered!.lastZxid);
    if (isTolerated) await this.#goOnUnrepaired();
    else await this.#finish(`its log is whole up to ${zxidText(recovered!.lastZxid)}`);
    return { ...recovered!, repairedEpoch: current };
  }

  /** A leader's snapshot has been installed. */
  replaced(zxid: Zxid): Promise<void> {
    return this.#finish(`it has taken the leader's data as of ${zxidText(zxid)}`);
  }

  /** Logs that the member is still waiting. @param silent the voters from which it has not heard */
  remind(silent: readonly number[]): void {
    const advice = silent.length === 0 ? "" : ` Start or reconnect server ${silent.join(" and ")}.`;
    this.#log.error(
      {},
      `the data of this server is still damaged: ${this.#damage?.finding} It needs a server that has the lost ` +
        `records, or a leader that undamaged servers have elected.${advice} ${MANUAL}`,
    );
  }

  async #mendLog(): Promise<void> {
    const { hole, result } = this.#filling!;
    const place = { file: hole.file.name, offset: hole.offset };
    if (result !== undefined) {
      await this.damagedFiles.mend(hole, result.bytes);
      this.#log.info({ ...place, txns: result.records }, "mended the log with txns from other servers");
      return;
    }
    await this.damagedFiles.keepCopy(hole.file.name);
    // The end is cut now and not at the next append. It must not come back after the member has voted without it.
    await clearLogTail(this.#files.disk, this.#files.directory.logDir, this.#damage!.tornTail!);
    this.#log.warn(
      place,
      "no server can fill the zeroed sectors: the log is cut there, as after a power failure",
    );
  }

  async #goOnUnrepaired(): Promise<void> {
    await this.#epochs.unfence();
    this.#damage = undefined;
    const text =
      "too few servers have a matching digest to elect a leader, so this server goes on with the data that it has";
    this.#log.error({}, `${text}. Compare it with the others. ${MANUAL}`);
    this.#timeline?.add("start", "warn", `The data is not repaired: ${text}`);
  }

  async #finish(how: string): Promise<void> {
    await this.#epochs.unfence();
    this.#damage = this.#filling = undefined;
    const kept = `The old files are kept as ${this.damagedFiles.prefix}* in version-2: check the disk, then delete them`;
    this.#log.warn({}, `the data of this server is repaired: ${how}. ${kept}`);
    this.#timeline?.add("start", "warn", `The data is repaired: ${how}. ${kept}`);
  }

  #noData(): Recovered<Database> {
    return {
      target: this.#kit.createDatabase(),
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
