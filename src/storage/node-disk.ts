import * as fs from "node:fs";
import { dirname } from "node:path";
import {
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskReader,
  type FileMode,
  type Log,
} from "../base/ports.ts";
import { copyPermissions, NO_DIRECTORY_SYNC } from "../base/replace-file.ts";
import { lockDirectory } from "./directory/directory-lock.ts";
import { explainedAsync, makeDirectoryAsync } from "./node-directory.ts";
import { attempt, codeOf, diskError } from "./node-errors.ts";
import { createNodeLockSystem } from "./node-lock-system.ts";

const { O_CREAT, O_DSYNC, O_RDWR, O_TRUNC } = fs.constants;
/** Where O_DSYNC is missing or does not reach the medium (macOS), a durable write is a write and an fdatasync. */
const HAS_DURABLE_WRITES = O_DSYNC !== undefined && process.platform !== "darwin";

/** The optional logger for warnings about reduced durability and for messages about waiting for a lock. */
export type DiskLog = Pick<Log, "info" | "warn">;

const SILENT: DiskLog = { info() {}, warn() {} };

/** Creates the `Disk` that is backed by the real file system, through node:fs. */
export function createNodeDisk(log: DiskLog = SILENT): Disk {
  return new NodeDisk(log);
}

class NodeDisk implements Disk {
  readonly #log: DiskLog;
  #isSyncRejectionReported = false;

  constructor(log: DiskLog) {
    this.#log = log;
  }

  list(directory: string): Promise<string[]> {
    return fs.promises.readdir(directory).catch(async (error: unknown) => {
      throw diskError("list", directory, await explainedAsync(directory, error));
    });
  }

  async makeDirectory(directory: string): Promise<void> {
    const created = await attempt("create directory", directory, () => makeDirectoryAsync(directory));
    // A new directory is an entry of its parent. A power failure that loses the entry loses every file below it.
    for (const parent of created.map((path) => dirname(path))) {
      await this.syncDirectory(parent).catch((error: unknown) => {
        // A parent may take new entries and yet be unreadable. It cannot be synced then.
        if (codeOf(error) !== "EACCES") throw error;
      });
    }
  }

  async size(path: string): Promise<number | undefined> {
    try {
      return (await fs.promises.stat(path)).size;
    } catch (error) {
      if (codeOf(error) === "ENOENT") return undefined;
      throw diskError("stat", path, error);
    }
  }

  /** A file may be sparse or compressed, and one with another hard link frees nothing. */
  async freedBytes(path: string): Promise<number> {
    const stats = await fs.promises.lstat(path).catch(() => undefined);
    return stats === undefined || stats.nlink > 1 ? 0 : stats.blocks * 512;
  }

  readFile(path: string): Promise<Uint8Array> {
    return attempt("read", path, () => fs.promises.readFile(path));
  }

  async openRead(path: string): Promise<DiskReader> {
    const fd = await open(path, "r");
    const { size } = await call<fs.Stats>("stat", path, (done) => fs.fstat(fd, done));
    return new NodeReader(fd, path, size);
  }

  async create(path: string, mode?: FileMode): Promise<DiskFile> {
    if (typeof mode === "object") return this.#createLike(path, mode.like);
    return new NodeFile(await open(path, O_RDWR | O_CREAT | O_TRUNC, mode), path, false);
  }

  async #createLike(path: string, original: string): Promise<DiskFile> {
    const stats = await fs.promises.stat(original).catch(() => undefined);
    // The copy that a crash has left of a read-only file could not be opened again.
    if (stats !== undefined && (stats.mode & 0o200) === 0)
      await fs.promises.unlink(path).catch(() => undefined);
    const fd = await open(path, O_RDWR | O_CREAT | O_TRUNC, stats && stats.mode & 0o777);
    if (stats !== undefined) copyPermissions(fd, stats);
    return new NodeFile(fd, path, false);
  }

  async createDurable(path: string): Promise<DiskFile> {
    if (!HAS_DURABLE_WRITES) return new NodeFile(await open(path, O_RDWR | O_CREAT | O_TRUNC), path, true);
    return new NodeFile(await open(path, O_RDWR | O_CREAT | O_TRUNC | O_DSYNC), path, false);
  }

  async openWrite(path: string): Promise<DiskFile> {
    return new NodeFile(await open(path, "r+"), path, false);
  }

  rename(from: string, to: string): Promise<void> {
    return attempt("rename", to, () => fs.promises.rename(from, to));
  }

  link(from: string, to: string): Promise<void> {
    return attempt("link", to, () => fs.promises.link(from, to));
  }

  remove(path: string): Promise<void> {
    return attempt("remove", path, () => fs.promises.unlink(path));
  }

  async syncDirectory(directory: string): Promise<void> {
    try {
      const fd = await open(directory, "r");
      try {
        await call("sync directory", directory, (done) => fs.fsync(fd, done));
      } finally {
        await call("close", directory, (done) => fs.close(fd, done));
      }
    } catch (error) {
      const code = codeOf(error);
      const isUnopened = process.platform === "win32" && code === "EACCES";
      if (!isUnopened && !NO_DIRECTORY_SYNC.has(code)) throw error;
      this.#reportSyncRejection(directory, code);
    }
  }

  /** Warns that directories cannot be synced. It warns only once, because every new file would trigger it again. */
  #reportSyncRejection(directory: string, code: string): void {
    if (this.#isSyncRejectionReported) return;
    this.#isSyncRejectionReported = true;
    this.#log.warn(
      { directory, code },
      `${directory} is on a file system that cannot sync directories (${code}): the server goes on, but files that were created or ` +
        "renamed just before a power failure may be missing afterwards",
    );
  }

  lock(directory: string): Promise<DiskLock> {
    return lockDirectory(createNodeLockSystem(), directory, this.#log);
  }
}

class NodeReader implements DiskReader {
  readonly size: number;
  readonly #fd: number;
  readonly #path: string;
  constructor(fd: number, path: string, size: number) {
    this.#fd = fd;
    this.#path = path;
    this.size = size;
  }

  read(into: Uint8Array, position: number): Promise<number> {
    return call("read", this.#path, (done) => fs.read(this.#fd, into, 0, into.length, position, done));
  }

  close(): Promise<void> {
    return call("close", this.#path, (done) => fs.close(this.#fd, done));
  }
}

class NodeFile implements DiskFile {
  readonly #fd: number;
  readonly #path: string;
  readonly #syncsEachWrite: boolean;
  constructor(fd: number, path: string, syncsEachWrite: boolean) {
    this.#fd = fd;
    this.#path = path;
    this.#syncsEachWrite = syncsEachWrite;
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const writeRest = (done: number): void => {
        fs.write(this.#fd, bytes, done, bytes.length - done, position + done, (error, count) => {
          if (error !== null) reject(diskError("write", this.#path, error));
          else if (count === 0 && bytes.length > 0)
            reject(
              new DiskError(
                "EIO",
                "write",
                this.#path,
                `cannot write ${this.#path}: the system wrote 0 bytes`,
              ),
            );
          else if (done + count < bytes.length) writeRest(done + count);
          else if (this.#syncsEachWrite) this.sync().then(resolve, reject);
          else resolve();
        });
      };
      writeRest(0);
    });
  }

  sync(): Promise<void> {
    return call("sync", this.#path, (done) => fs.fdatasync(this.#fd, done));
  }

  truncate(size: number): Promise<void> {
    return call("truncate", this.#path, (done) => fs.ftruncate(this.#fd, size, done));
  }

  close(): Promise<void> {
    return call("close", this.#path, (done) => fs.close(this.#fd, done));
  }
}

/** Calls a function of node:fs that takes a callback. */
function call<T = void>(
  operation: string,
  path: string,
  run: (done: (error: Error | null, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    run((error, result) => (error ? reject(diskError(operation, path, error)) : resolve(result as T)));
  });
}

function open(path: string, flags: string | number, mode = 0o640): Promise<number> {
  return call("open", path, (done) => fs.open(path, flags, mode, done));
}

/** Returns the number of this process's open file descriptors and their limit, or null without /proc. */
export function fileDescriptors(): { readonly open: number; readonly max: number } | null {
  try {
    const open = fs.readdirSync("/proc/self/fd").length;
    const limits = /^Max open files\s+(\d+|unlimited)/m.exec(fs.readFileSync("/proc/self/limits", "latin1"));
    const max = limits === null ? Number.NaN : Number(limits[1]);
    return { open, max: Number.isNaN(max) ? -1 : max };
  } catch {
    return null;
  }
}

/** The space on the file system that holds `directory`, or null if the system does not report it. */
export async function diskSpace(
  directory: string,
): Promise<{ readonly freeBytes: number; readonly totalBytes: number } | null> {
  try {
    const { bavail, blocks, bsize } = withFragmentSize(await fs.promises.statfs(directory));
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
  } catch {
    return null;
  }
}

/** Blocks are counted in `frsize`, which older versions of Node.js omit. On virtiofs, `bsize` is far larger. */
export function withFragmentSize(volume: fs.StatsFs & { readonly frsize?: number }): fs.StatsFs {
  return { ...volume, bsize: volume.frsize || volume.bsize };
}

/** Whether two directories share their free space. Subvolumes of btrfs do, although their device numbers differ. */
export async function isSameDisk(a: string, b: string): Promise<boolean> {
  const [first, second] = await Promise.all([a, b].map((path) => fs.promises.stat(path).catch(() => null)));
  if (!first || !second) return false;
  if (first.dev === second.dev) return true;
  const [one, other] = await Promise.all([a, b].map(diskSpace));
  return !!one && one.totalBytes === other?.totalBytes && one.freeBytes === other.freeBytes;
}

/** When the file or its attributes last changed, or undefined if that cannot be read. */
export function changedAtMs(file: URL): number | undefined {
  try {
    return fs.statSync(file).ctimeMs;
  } catch {
    return undefined;
  }
}
