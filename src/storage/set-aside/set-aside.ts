import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { type Disk, DiskError, type DiskFile } from "../../base/ports.ts";
import { ZXID_ZERO, type Zxid } from "../../protocol/zxid.ts";
import { allFinished, renameTemporary, writeAtomically, writeFlushed } from "../directory/atomic-file.ts";
import { type DataDirectory, settleNames } from "../directory/data-directory.ts";
import { fileChunks } from "../directory/file-chunks.ts";
import { isLogFileName, pathIn, TEMPORARY_SUFFIX } from "../directory/file-names.ts";
import { isOutOfSpace, unlessMissing } from "../disk-errors.ts";
import { type SetFiles, type SetState, setsIn } from "./set-names.ts";

/** A server's files. */
export interface ServerFiles {
  readonly disk: Disk;
  readonly directory: DataDirectory;
}

/** What a set's marker says about the txns that have left the member's history. */
export interface Drop {
  readonly state: SetState;
  /** The txns up to here are known to remain in the history. */
  readonly after: Zxid;
  /** The last txn of the old history, or 0 if that is unknown. */
  readonly last: Zxid;
  /** Set if an operator's restore has replaced the old history. */
  readonly isRestore?: true | undefined;
  /** Set if the leader's snapshot may stem from a restore. It affects only the order in which files are deleted. */
  readonly mayBeRestore?: true | undefined;
}

export const UNKNOWN_DROP: Drop = { state: "unknown", after: ZXID_ZERO, last: ZXID_ZERO };

/** The errors of file systems that have no hard links, such as FAT and most SMB and FUSE mounts, or forbid them. */
const NO_LINKS = new Set([
  "EPERM",
  "EACCES",
  "EXDEV",
  "ENOTSUP",
  "EOPNOTSUPP",
  "ENOSYS",
  "EMLINK",
  "EISDIR",
  "EINVAL",
]);

/**
 * One set of files that a truncation, a snapshot install, a repair or `menagerie recover` keeps instead of destroying
 * them. Each file stays in its directory and keeps its format, and its name gets the set's name as a prefix.
 */
export class SetAside {
  readonly name: string;
  readonly #disk: Disk;
  readonly #directory: DataDirectory;

  constructor({ disk, directory }: ServerFiles, name: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.name = name;
  }

  /** The path that the file with this original name has in the set. */
  pathOf(file: string): string {
    return pathIn(this.directoryOf(file), `${this.name}.${file}`);
  }

  /** The path of the server's own file of this name. */
  originalPathOf(file: string): string {
    return pathIn(this.directoryOf(file), file);
  }

  directoryOf(file: string): string {
    return isLogFileName(file) ? this.#directory.logDir : this.#directory.snapDir;
  }

  async has(file: string): Promise<boolean> {
    return (await this.#disk.size(this.pathOf(file))) !== undefined;
  }

  /** Moves files into the set. They are durable in the order given. */
  async moveInOrder(files: readonly string[]): Promise<void> {
    for (const file of files) await this.move([file]);
  }

  /** Moves files into the set, durably. It needs no space, and skips files that a cron job has just deleted. */
  async move(files: readonly string[]): Promise<void> {
    for (const file of files)
      await this.#disk.rename(this.originalPathOf(file), this.pathOf(file)).catch(unlessMissing);
    const directories = new Set(files.map((file) => this.directoryOf(file)));
    await allFinished([...directories].map((each) => this.#disk.syncDirectory(each)));
  }

  /** Adds a hard link to a file, which is durable after the next flush. Returns false if the file system has none. */
  async link(file: string): Promise<boolean> {
    if (this.#disk.link === undefined) return false;
    try {
      await this.#disk.link(this.originalPathOf(file), this.pathOf(file));
      return true;
    } catch (error) {
      if (error instanceof DiskError && NO_LINKS.has(error.code)) return false;
      throw error;
    }
  }

  /** Adds a durable copy of a file, or of its first `bytes`. */
  copy(file: string, bytes?: number): Promise<void> {
    return writeAtomically(this.#disk, this.directoryOf(file), `${this.name}.${file}`, (to) =>
      copyBytes(this.#disk, this.originalPathOf(file), to, { end: bytes }),
    );
  }

  /**
   * Adds a new file atomically, and makes the earlier links durable in the same flush. Until the next flush, a power
   * failure can leave the complete file under its temporary name.
   */
  async write(file: string, content: (to: DiskFile) => Promise<void>): Promise<void> {
    const path = this.pathOf(file);
    let names: Promise<void> | undefined;
    const write = async (to: DiskFile): Promise<void> => {
      await content(to);
      names = settleNames(this.#disk, this.#directory);
      // It is awaited once the file is flushed.
      names.catch(() => undefined);
    };
    await writeFlushed(this.#disk, path + TEMPORARY_SUFFIX, write, { like: path }).finally(() => names);
    await renameTemporary(this.#disk, path);
  }

  /** Writes the marker, which is durable after {@link flush}. Its name starts with `prefix` if it is still pending. */
  async mark({ state, after, last, isRestore, mayBeRestore }: Drop, prefix = ""): Promise<void> {
    const file = await this.#disk.create(this.#markerPath(state, prefix));
    const bytes = Buffer.from(`${JSON.stringify({ after, last, restore: isRestore, mayBeRestore })}\n`);
    await file
      .write(bytes, 0)
      .catch(unlessOutOfSpace)
      .finally(() => file.close());
  }

  /** Makes the marker and the names of all files durable. */
  async flush(state: SetState, prefix = ""): Promise<void> {
    const file = await this.#disk.openWrite(this.#markerPath(state, prefix));
    const content = file
      .sync()
      .catch(unlessOutOfSpace)
      .finally(() => file.close());
    await allFinished([content, settleNames(this.#disk, this.#directory)]);
  }

  /** Reads the marker. A crash or a full disk can leave it without zxids. */
  async readDrop(state: SetState): Promise<Drop> {
    const bytes = await this.#disk.readFile(this.pathOf(state)).catch(unlessMissing);
    return parseDrop(state, Buffer.from(bytes ?? []).toString());
  }

  /** Records that an operator knows about a doubtful set. */
  async acknowledge(): Promise<void> {
    await this.#disk.rename(this.pathOf("doubtful"), this.pathOf("acknowledged"));
    await this.#disk.syncDirectory(this.#directory.snapDir);
  }

  /** Deletes files of the set, and returns their paths. Another process may be deleting them too. */
  async remove(files: readonly string[]): Promise<string[]> {
    // Snapshots go before logs, because a snapshot without its log would pass for complete data.
    const order = (file: string): number => (file.startsWith("snapshot.") ? 0 : isLogFileName(file) ? 1 : 2);
    const paths = files.toSorted((a, b) => order(a) - order(b)).map((file) => this.pathOf(file));
    for (const path of paths) await this.#disk.remove(path).catch(unlessMissing);
    await settleNames(this.#disk, this.#directory);
    return paths;
  }

  #markerPath(state: SetState, prefix: string): string {
    return pathIn(this.#directory.snapDir, `${prefix}${this.name}.${state}`);
  }
}

/** A marker's name says all that is essential, so its content need not fit. */
function unlessOutOfSpace(error: unknown): void {
  if (!isOutOfSpace(error)) throw error;
}

/** Lists a server's sets, oldest first. */
export async function listSets({ disk, directory }: ServerFiles): Promise<SetFiles[]> {
  const names: string[][] = [];
  for (const folder of new Set([directory.snapDir, directory.logDir]))
    names.push((await disk.list(folder).catch(unlessMissing)) ?? []);
  return setsIn(names.flat());
}

/** Parses a marker's content. Zxids that it lacks are 0. */
export function parseDrop(state: SetState, text: string): Drop {
  const [, after = 0, last = 0] = /^\{"after":(\d{1,16}),"last":(\d{1,16})[,}]/.exec(text) ?? [];
  const drop = { state, after: Number(after) as Zxid, last: Number(last) as Zxid };
  if (/,"mayBeRestore":true[,}]/.test(text)) return { ...drop, mayBeRestore: true };
  return /,"restore":true[,}]/.test(text) ? { ...drop, isRestore: true } : drop;
}

/** Identifies the bytes from `start` to `end` of a file. Equal names prove nothing, because zxids can be used twice. */
export async function digestOf(disk: Disk, path: string, start = 0, end?: number): Promise<string> {
  const hash = createHash("sha256");
  await copyBytes(disk, path, { write: async (bytes) => void hash.update(bytes) }, { start, end });
  return hash.digest("hex");
}

/** Copies the bytes from `start` to `end` of a file to the position `at` of another. */
export async function copyBytes(
  disk: Disk,
  path: string,
  to: Pick<DiskFile, "write">,
  range: { readonly start?: number; readonly end?: number | undefined; readonly at?: number } = {},
): Promise<void> {
  const { start = 0, end = Number.POSITIVE_INFINITY, at = 0 } = range;
  for await (const { bytes, position } of fileChunks(disk, path, start)) {
    if (position >= end) return;
    await to.write(bytes.subarray(0, Math.min(bytes.length, end - position)), at + position - start);
  }
}
