import type { Disk, DiskFile, Log } from "../../../base/ports.ts";
import type { Members, ServerSpec } from "../../../core/quorum/membership.ts";
import { type Lineage, NO_LINEAGE } from "../../../core/zab/lineage/lineage.ts";
import { readLineage, writeLineage } from "../../../core/zab/lineage/lineage-codec.ts";
import type { StoredLineage } from "../../../core/zab/lineage/lineage-tracker.ts";
import type { JuteReader } from "../../../protocol/jute-reader.ts";
import { ZXID_ZERO, type Zxid } from "../../../protocol/zxid.ts";
import { writeAtomically } from "../../../storage/directory/atomic-file.ts";
import type { Epochs } from "../../../storage/directory/epoch-rules.ts";
import { pathIn } from "../../../storage/directory/file-names.ts";
import {
  COMMITTED,
  decodeSafetyRecord,
  encodeSafetyRecord,
  STANDALONE,
} from "../../../storage/directory/safety-record.ts";

const LINEAGE = "safety.lineage";

/**
 * The files with which a member recognizes a leader that lacks acknowledged txns (decision 44). They hold no client
 * data. A file that is missing, damaged or out of date is ignored, which leaves the member as protected as Apache's.
 */
export class SafetyFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #log: Log;
  readonly #addresses: readonly string[];
  readonly #address: string | null;
  #mayHaveStandalone = true;
  #committedFile: DiskFile | undefined;

  /**
   * @param directory `DataDirectory.snapDir`
   * @param own the running server, whose address is stored with the lineage
   */
  constructor(disk: Disk, directory: string, log: Log, own?: { sid: number; members: Members }) {
    const addressOf = ({ addresses: [first] }: ServerSpec): string => `${first!.host}:${first!.quorumPort}`;
    this.#addresses = own?.members.servers.map(addressOf) ?? [];
    this.#address = this.#addresses[own?.members.servers.findIndex(({ id }) => id === own.sid) ?? -1] ?? null;
    this.#disk = disk;
    this.#directory = directory;
    this.#log = log;
  }

  async read({ current, accepted }: Epochs): Promise<StoredLineage> {
    const reader = await this.#read(LINEAGE);
    const lineage = reader === undefined ? NO_LINEAGE : readLineage(reader);
    const writer = reader?.remaining ? reader.readString() : null;
    const provenance =
      writer === null ? "unknown" : this.#addresses.includes(writer) ? "member" : "non-member";
    // It is stored just before currentEpoch, so a later epoch there means that Apache has used the directory. Deleted
    // epoch files are recreated with the epoch of the last txn, and the lineage holds up to that one.
    const epochs = lineage.epochs.filter(({ epoch }) => epoch <= accepted);
    const isCurrent = current > 0 && current <= (epochs.at(-1)?.epoch ?? 0);
    const committed = current > 0 ? (await this.#read(COMMITTED))?.readZxid() : undefined;
    return {
      lineage: isCurrent ? { ...lineage, epochs } : NO_LINEAGE,
      committed: committed ?? ZXID_ZERO,
      provenance,
    };
  }

  /** Called when the data has become a leader's history. */
  async writeLineage(lineage: Lineage): Promise<void> {
    const bytes = encodeSafetyRecord((writer) => {
      writeLineage(writer, lineage);
      writer.writeString(this.#address);
    });
    const record = pathIn(this.#directory, STANDALONE);
    if (this.#mayHaveStandalone && (await this.#disk.size(record)) !== undefined)
      await this.#disk.remove(record);
    this.#mayHaveStandalone = false;
    await writeAtomically(this.#disk, this.#directory, LINEAGE, bytes);
  }

  /** Overwrites the record in place, which is atomic within one sector. It is durable after {@link syncCommitted}. */
  async writeCommitted(zxid: Zxid): Promise<void> {
    const bytes = encodeSafetyRecord((writer) => writer.writeZxid(zxid));
    if (this.#committedFile !== undefined) return await this.#committedFile.write(bytes, 0);
    await writeAtomically(this.#disk, this.#directory, COMMITTED, bytes);
    this.#committedFile = await this.#disk.openWrite(pathIn(this.#directory, COMMITTED));
  }

  async syncCommitted(): Promise<void> {
    await this.#committedFile?.sync();
  }

  async close(): Promise<void> {
    await this.#committedFile?.close();
    this.#committedFile = undefined;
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
