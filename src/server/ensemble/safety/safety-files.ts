import type { Disk, Log } from "../../../base/ports.ts";
import type { Members, ServerSpec } from "../../../core/quorum/membership.ts";
import { type LeaseTiming, readTiming, writeTiming } from "../../../core/zab/leases/lease-timing.ts";
import { type Lineage, NO_LINEAGE } from "../../../core/zab/lineage/lineage.ts";
import { CHANGE_BOUNDS, readLineage, writeLineage } from "../../../core/zab/lineage/lineage-codec.ts";
import type { StoredLineage } from "../../../core/zab/lineage/lineage-tracker.ts";
import type { JuteReader } from "../../../protocol/jute-reader.ts";
import { ZXID_ZERO } from "../../../protocol/zxid.ts";
import type { Epochs } from "../../../storage/directory/epoch-rules.ts";
import { pathIn } from "../../../storage/directory/file-names.ts";
import {
  COMMITTED,
  decodeSafetyRecord,
  encodeSafetyRecord,
  LINEAGE,
  STANDALONE,
} from "../../../storage/directory/safety-record.ts";
import type { FileContent } from "../../../storage/directory/staged-files.ts";

/**
 * The files with which a member recognises a leader that lacks acknowledged txns
 * (docs/internals/repair.md#the-evidence). `safety.lineage` has the member's *lineage*: its recent epochs, and the txn
 * after which each began. `safety.committed` has the last txn that it knows to be committed.
 *
 * They hold no client data. A file that is missing or damaged is ignored, and so is a lineage that is out of date. That
 * leaves the member as protected as an Apache server is.
 */
export class SafetyFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #log: Log;
  readonly #members: readonly ServerSpec[];
  readonly #sid: number | undefined;
  #mayHaveStandalone = true;

  /**
   * @param directory `DataDirectory.snapDir`
   * @param own the running server, whose address is stored with the lineage
   */
  constructor(disk: Disk, directory: string, log: Log, own?: { sid: number; members: Members }) {
    this.#members = own?.members.servers ?? [];
    this.#sid = own?.sid;
    this.#disk = disk;
    this.#directory = directory;
    this.#log = log;
  }

  async read({
    current,
    accepted,
  }: Epochs): Promise<StoredLineage & { readonly timing: LeaseTiming | undefined }> {
    const reader = await this.#read(LINEAGE);
    const lineage = reader === undefined ? NO_LINEAGE : readLineage(reader);
    // The file names the server that wrote it, and that server's peers. If the present configuration does not list the
    // author, the directory may have been copied from another ensemble.
    const [author, ...peers] = (reader?.remaining ? reader.readString() : null)?.split(" ") ?? [];
    const isListed = (address: string): boolean => this.#members.some((each) => addressOf(each) === address);
    const provenance = !author ? "unknown" : isListed(author) ? "member" : "non-member";
    // The lineage is stored just before `currentEpoch`. If that file has a later epoch, either Apache has used the
    // directory or a crash has interrupted a synchronisation, and the lineage is ignored. Epoch files that were deleted
    // are recreated with the epoch of the last txn, so the lineage is used only up to `acceptedEpoch`.
    const epochs = lineage.epochs.filter(({ epoch }) => epoch <= accepted);
    const isCurrent = current > 0 && current <= (epochs.at(-1)?.epoch ?? 0);
    const record = current > 0 ? await this.#read(COMMITTED) : undefined;
    return {
      lineage: isCurrent ? { ...lineage, epochs } : NO_LINEAGE,
      committed: record?.readZxid() ?? ZXID_ZERO,
      committedChange: record?.remaining ? CHANGE_BOUNDS.read(record) : undefined,
      provenance,
      isNative: provenance === "member" && peers.some(isListed),
      timing: reader && readTiming(reader),
    };
  }

  /**
   * Encodes `safety.lineage`. The file also records the addresses of this server and its peers, and the settings on
   * which the timing of its session leases depends.
   */
  lineageFile(lineage: Lineage, { servers }: Members, timing?: LeaseTiming): FileContent {
    const own = [...servers, ...this.#members].find(({ id }) => id === this.#sid);
    const addresses = own ? [own, ...servers.filter((each) => each !== own)].map(addressOf) : [];
    const bytes = encodeSafetyRecord((writer) => {
      writeLineage(writer, lineage);
      writer.writeString(addresses.join(" "));
      writeTiming(writer, timing);
    });
    return { name: LINEAGE, bytes };
  }

  /**
   * Deletes `safety.standalone`, which notes that a standalone server has written txns into this directory. It is
   * called before a lineage is stored, because the data has then become a leader's history.
   */
  async removeStandaloneRecord(): Promise<void> {
    const record = pathIn(this.#directory, STANDALONE);
    if (this.#mayHaveStandalone && (await this.#disk.size(record)) !== undefined)
      await this.#disk.remove(record);
    this.#mayHaveStandalone = false;
  }

  async #read(name: string): Promise<JuteReader | undefined> {
    const path = pathIn(this.#directory, name);
    if ((await this.#disk.size(path)) === undefined) return undefined;
    const reader = decodeSafetyRecord(await this.#disk.readFile(path));
    if (reader !== undefined) return reader;
    this.#log.warn({}, `${path} is damaged or of a newer format, and is ignored. It will be written again`);
    return undefined;
  }
}

function addressOf({ addresses: [first] }: ServerSpec): string {
  return `${first!.host}:${first!.quorumPort}`;
}
