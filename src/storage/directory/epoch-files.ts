import { Buffer } from "node:buffer";
import { decodeText } from "../../base/decode-text.ts";
import { invariant } from "../../base/invariant.ts";
import type { Disk } from "../../base/ports.ts";
import { EPOCH_MAX } from "../../protocol/zxid.ts";
import { StartRejectedError } from "../start-rejected-error.ts";
import { writeAtomically } from "./atomic-file.ts";
import { pathIn } from "./file-names.ts";
import type { FileContent } from "./staged-files.ts";

type EpochName = "acceptedEpoch" | "currentEpoch";

/** Follows the number in `currentEpoch` while the data is damaged. Servers that cannot repair it reject that file. */
const FENCE = " damaged";

/**
 * `acceptedEpoch` and `currentEpoch` in the snapshot directory: decimal text without a newline (quorum-protocol 3.6).
 * A write is durable when it resolves.
 */
export class EpochFiles {
  readonly #disk: Disk;
  readonly #directory: string;

  /** `directory` is `DataDirectory.snapDir`. */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /** Resolves with undefined if the file does not exist. Throws StartRejectedError if it does not hold a valid epoch. */
  readAccepted(): Promise<number | undefined> {
    return this.#read("acceptedEpoch");
  }

  readCurrent(): Promise<number | undefined> {
    return this.#read("currentEpoch");
  }

  writeAccepted(epoch: number): Promise<void> {
    return this.#write("acceptedEpoch", epoch);
  }

  writeCurrent(epoch: number): Promise<void> {
    return this.#write("currentEpoch", epoch);
  }

  /** Whether a server has found the data damaged, and has not finished the repair. */
  async isFenced(): Promise<boolean> {
    return (await this.#readText("currentEpoch"))?.endsWith(FENCE) ?? false;
  }

  /** Keeps Apache from starting on this data (decision 44). `currentEpoch` must exist. */
  async fence(): Promise<void> {
    await this.#write("currentEpoch", (await this.readCurrent())!, FENCE);
  }

  /** Undoes {@link fence}. */
  async unfence(): Promise<void> {
    await this.writeCurrent((await this.readCurrent())!);
  }

  async #readText(name: EpochName): Promise<string | undefined> {
    const path = pathIn(this.#directory, name);
    if ((await this.#disk.size(path)) === undefined) return undefined;
    // Accept a byte order mark and surrounding whitespace, because some guides tell operators to write these files.
    return decodeText(await this.#disk.readFile(path)).trim();
  }

  async #read(name: EpochName): Promise<number | undefined> {
    const text = await this.#readText(name);
    if (text === undefined) return undefined;
    const digits = text.endsWith(FENCE) ? text.slice(0, -FENCE.length) : text;
    const epoch = /^\d{1,10}$/.test(digits) ? Number.parseInt(digits, 10) : Number.NaN;
    if (epoch <= EPOCH_MAX) return epoch;
    const path = pathIn(this.#directory, name);
    throw new StartRejectedError(
      "epoch-file",
      `${path} should hold an epoch (a number from 0 to ${EPOCH_MAX}) and holds ${JSON.stringify(text.slice(0, 40))}.`,
      {
        file: path,
        fixes:
          "Nothing on disk was changed. Run menagerie recover, which shows what each member holds. It can replace this " +
          "server's data by the leader's, or keep it with new epoch files (docs/guides/recovery.md).",
      },
    );
  }

  async #write(name: EpochName, epoch: number, suffix = ""): Promise<void> {
    await writeAtomically(this.#disk, this.#directory, name, epochFile(name, epoch, suffix).bytes);
  }
}

/** Encodes one of the two files. */
export function epochFile(name: EpochName, epoch: number, suffix = ""): FileContent {
  invariant(Number.isInteger(epoch) && epoch >= 0 && epoch <= EPOCH_MAX, `${name} ${epoch} is not an epoch`);
  return { name, bytes: Buffer.from(`${epoch}${suffix}`, "latin1") };
}
