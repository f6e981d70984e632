import {
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskReader,
  type Rng,
} from "../../src/base/ports.ts";
import { SparseBytes } from "./sparse-bytes.ts";
import { type CrashKind, VirtualFile } from "./virtual-file.ts";

export type { CrashKind } from "./virtual-file.ts";

export type DiskOperation =
  | "list"
  | "size"
  | "open"
  | "read"
  | "makeDirectory"
  | "create"
  | "write"
  | "sync"
  | "truncate"
  | "rename"
  | "link"
  | "remove"
  | "syncDirectory"
  | "lock";

/** The operations that modify the disk. A power failure matters only at these points. */
const CHANGING: ReadonlySet<DiskOperation> = new Set([
  "makeDirectory",
  "create",
  "write",
  "sync",
  "truncate",
  "rename",
  "link",
  "remove",
  "syncDirectory",
]);

export interface InjectedFault {
  readonly operation: DiskOperation;
  /** The affected files; all if omitted. */
  readonly path?: RegExp;
  /** `EIO`, `ENOSPC`, `EROFS`, `EACCES`, … */
  readonly code: string;
  /** The number of matching operations that succeed before the fault begins. */
  readonly skip?: number;
  /** The number of operations that fail; unlimited if omitted. */
  readonly times?: number;
}

export interface VirtualDiskOptions {
  /** Decides which unsynced writes survive a power failure. */
  readonly rng: Rng;
  /** The space for file contents. A write that exceeds it is partial and fails with ENOSPC. */
  readonly capacityBytes?: number;
  /** Called when the durable contents of the disk change. */
  readonly onDurable?: () => void;
  /** Called when a power failure scheduled by {@link VirtualDisk.cutPowerAt} happens. */
  readonly onPowerOff?: () => void;
  /** Waits before each operation, on the simulator's clock. */
  readonly delay?: (operation: DiskOperation, path: string) => Promise<void>;
}

interface NameChange {
  readonly directory: string;
  readonly apply: (names: Map<string, VirtualFile>) => void;
}

/**
 * An in-memory disk that tracks durability. File contents are durable after `sync`, directory entries after
 * `syncDirectory`, and new directories immediately.
 *
 * The power can fail at any change. The seed then determines how unsynced data is lost, kept, torn or reordered, and
 * `reboot` returns the resulting disk.
 */
export class VirtualDisk implements Disk {
  readonly #options: VirtualDiskOptions;
  #names = new Map<string, VirtualFile>();
  #durableNames = new Map<string, VirtualFile>();
  #pendingNames: NameChange[] = [];
  readonly #directories = new Set<string>(["/"]);
  readonly #locks = new Set<string>();
  readonly #faults: { readonly fault: InjectedFault; skip: number; times: number }[] = [];
  #changes = 0;
  #durableNamesVersion = 0;
  #powerOffAt = Number.POSITIVE_INFINITY;
  #isOff = false;
  /** The space for file contents. Change it to simulate another program filling or freeing the disk. */
  capacityBytes: number;

  constructor(options: VirtualDiskOptions) {
    this.#options = options;
    this.capacityBytes = options.capacityBytes ?? Number.POSITIVE_INFINITY;
  }

  /** The files that would be there after a power failure, each with its {@link VirtualFile.durable} contents. */
  get durableFiles(): ReadonlyMap<string, VirtualFile> {
    return this.#durableNames;
  }

  /** Increases whenever {@link durableFiles} gains, loses or replaces a file. */
  get durableNamesVersion(): number {
    return this.#durableNamesVersion;
  }

  /** The space that files occupy, in bytes. */
  get usedBytes(): number {
    let used = 0;
    for (const file of new Set(this.#names.values())) used += file.allocatedBytes;
    return used;
  }

  /** The number of changes so far. Cutting the power before each of them in turn covers every write boundary. */
  get changes(): number {
    return this.#changes;
  }

  get isOff(): boolean {
    return this.#isOff;
  }

  /** The power fails just before change number `change` (counted from 0) is acknowledged. */
  cutPowerAt(change: number): void {
    this.#powerOffAt = change;
  }

  cutPower(): void {
    this.#isOff = true;
  }

  /** Makes operations fail. */
  inject(fault: InjectedFault): void {
    this.#faults.push({ fault, skip: fault.skip ?? 0, times: fault.times ?? Number.POSITIVE_INFINITY });
  }

  /** Simulates a process exit without a power failure: all data stays, and directory locks are released. */
  processEnded(): void {
    this.#locks.clear();
  }

  /** Whether the disk is full or has injected faults. */
  get isFailing(): boolean {
    return this.#faults.length > 0 || this.capacityBytes !== Number.POSITIVE_INFINITY;
  }

  clearFaults(): void {
    this.#faults.length = 0;
  }

  /** Cuts the power to this disk, and returns a new disk with the contents that survive. */
  reboot(kind: CrashKind, rng: Rng = this.#options.rng): VirtualDisk {
    this.#isOff = true;
    const next = new VirtualDisk(this.#options);
    for (const directory of this.#directories) next.#directories.add(directory);
    const names = new Map(this.#durableNames);
    for (const change of this.#pendingNames.slice(0, this.#survivingNames(kind, rng))) change.apply(names);
    // Hard links still share their content afterwards.
    const survivors = new Map<VirtualFile, VirtualFile>();
    for (const [path, file] of [...names].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (!survivors.has(file)) survivors.set(file, new VirtualFile(file.survivor(kind, rng)));
      next.#adopt(path, survivors.get(file)!);
    }
    return next;
  }

  #survivingNames(kind: CrashKind, rng: Rng): number {
    if (kind === "lost") return 0;
    if (kind === "kept") return this.#pendingNames.length;
    return rng.below(this.#pendingNames.length + 1);
  }

  #adopt(path: string, file: VirtualFile): void {
    this.#names.set(path, file);
    this.#durableNames.set(path, file);
    this.#durableNamesVersion++;
  }

  /** Creates a durable file and its directories, to set up a test. */
  put(path: string, bytes: Uint8Array): void {
    for (let at = path.indexOf("/", 1); at > 0; at = path.indexOf("/", at + 1))
      this.#directories.add(path.slice(0, at));
    this.#adopt(path, new VirtualFile(SparseBytes.from(bytes)));
  }

  /** Removes a file durably, as an operator does while the server is off. */
  delete(path: string): void {
    this.#names.delete(path);
    this.#durableNames.delete(path);
    this.#durableNamesVersion++;
  }

  /** Returns the file's current contents, synced or not, or undefined if it does not exist. */
  get(path: string): Uint8Array | undefined {
    return this.#names.get(path)?.toBytes();
  }

  paths(): string[] {
    return [...this.#names.keys()].sort();
  }

  async list(directory: string): Promise<string[]> {
    await this.#begin("list", directory);
    if (!this.#directories.has(directory)) throw this.#error("ENOENT", "list", directory);
    const prefix = directory === "/" ? directory : `${directory}/`;
    return [...this.#names.keys(), ...this.#directories]
      .filter(
        (path) => path.startsWith(prefix) && path !== prefix && !path.slice(prefix.length).includes("/"),
      )
      .map((path) => path.slice(prefix.length));
  }

  async makeDirectory(directory: string): Promise<void> {
    await this.#begin("makeDirectory", directory);
    for (let at = directory.indexOf("/", 1); at > 0; at = directory.indexOf("/", at + 1)) {
      this.#directories.add(directory.slice(0, at));
    }
    this.#directories.add(directory);
  }

  async size(path: string): Promise<number | undefined> {
    await this.#begin("size", path);
    return this.#names.get(path)?.size;
  }

  async readFile(path: string): Promise<Uint8Array> {
    await this.#begin("read", path);
    return this.#file("read", path).toBytes();
  }

  async openRead(path: string): Promise<DiskReader> {
    await this.#begin("open", path);
    const file = this.#file("open", path);
    return {
      size: file.size,
      read: async (into, position) => {
        await this.#begin("read", path);
        return file.read(into, position);
      },
      close: async () => undefined,
    };
  }

  create(path: string): Promise<DiskFile> {
    return this.#create(path, false);
  }

  createDurable(path: string): Promise<DiskFile> {
    return this.#create(path, true);
  }

  async #create(path: string, isDurable: boolean): Promise<DiskFile> {
    await this.#begin("create", path, () => {
      const directory = directoryOf(path);
      if (!this.#directories.has(directory)) throw this.#error("ENOENT", "create", path);
      const existing = this.#names.get(path);
      const file = new VirtualFile();
      if (existing !== undefined) existing.truncate(0);
      else this.#rename(directory, (names) => names.set(path, file));
    });
    return this.#handle(this.#file("create", path), path, isDurable);
  }

  async openWrite(path: string): Promise<DiskFile> {
    await this.#begin("open", path);
    return this.#handle(this.#file("open", path), path, false);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#begin("rename", to, () => {
      const file = this.#file("rename", from);
      this.#rename(directoryOf(to), (names) => {
        names.delete(from);
        names.set(to, file);
      });
    });
  }

  async link(from: string, to: string): Promise<void> {
    await this.#begin("link", to, () => {
      const file = this.#file("link", from);
      if (this.#names.has(to)) throw this.#error("EEXIST", "link", to);
      this.#rename(directoryOf(to), (names) => names.set(to, file));
    });
  }

  async remove(path: string): Promise<void> {
    await this.#begin("remove", path, () => {
      this.#file("remove", path);
      this.#rename(directoryOf(path), (names) => names.delete(path));
    });
  }

  #rename(directory: string, apply: (names: Map<string, VirtualFile>) => void): void {
    apply(this.#names);
    this.#pendingNames.push({ directory, apply });
  }

  async syncDirectory(directory: string): Promise<void> {
    await this.#begin("syncDirectory", directory);
    for (const change of this.#pendingNames) {
      if (change.directory !== directory) continue;
      change.apply(this.#durableNames);
      this.#durableNamesVersion++;
    }
    this.#pendingNames = this.#pendingNames.filter((change) => change.directory !== directory);
    this.#options.onDurable?.();
  }

  async lock(directory: string): Promise<DiskLock> {
    await this.#begin("lock", directory);
    if (this.#locks.has(directory)) {
      throw new DiskError("EBUSY", "lock", directory, `${directory} is in use by another virtual server`);
    }
    this.#locks.add(directory);
    return { release: async () => void this.#locks.delete(directory) };
  }

  #write(file: VirtualFile, path: string, bytes: Uint8Array, position: number): void {
    const isRoom = this.capacityBytes === Number.POSITIVE_INFINITY || this.#hasRoom(file, bytes, position);
    file.write(isRoom ? bytes : bytes.subarray(0, bytes.length >> 1), position);
    if (!isRoom) throw this.#error("ENOSPC", "write", path);
  }

  #hasRoom(file: VirtualFile, bytes: Uint8Array, position: number): boolean {
    const needed = file.allocationFor(position, bytes.length);
    return needed === 0 || needed <= this.capacityBytes - this.usedBytes;
  }

  /** Runs the steps common to all operations: the delay, injected faults, a power failure, and the change itself. */
  async #begin(
    operation: DiskOperation,
    path: string,
    change: () => void = () => undefined,
    onFault: () => void = () => undefined,
  ): Promise<void> {
    await this.#options.delay?.(operation, path);
    if (this.#isOff) throw this.#error("EPOWER", operation, path);
    const fault = this.#faultFor(operation, path);
    if (fault !== undefined) {
      onFault();
      throw this.#error(fault.code, operation, path);
    }
    const isLast = CHANGING.has(operation) && this.#changes++ >= this.#powerOffAt;
    change();
    if (!isLast) return;
    this.#isOff = true;
    this.#options.onPowerOff?.();
    throw this.#error("EPOWER", operation, path);
  }

  #faultFor(operation: DiskOperation, path: string): InjectedFault | undefined {
    for (const entry of this.#faults) {
      const { fault } = entry;
      if (fault.operation !== operation || !(fault.path?.test(path) ?? true)) continue;
      if (entry.skip-- > 0) continue;
      if (entry.times-- > 0) return fault;
    }
    return undefined;
  }

  #file(operation: DiskOperation, path: string): VirtualFile {
    const file = this.#names.get(path);
    if (file === undefined) throw this.#error("ENOENT", operation, path);
    return file;
  }

  #error(code: string, operation: DiskOperation, path: string): DiskError {
    return new DiskError(code, operation, path, `cannot ${operation} ${path}: ${code} (virtual disk)`);
  }

  #handle(file: VirtualFile, path: string, isDurable: boolean): DiskFile {
    const sync = (): void => {
      file.sync();
      this.#options.onDurable?.();
    };
    return {
      write: async (bytes, position) => {
        const write = (): void => this.#write(file, path, bytes, position);
        await this.#begin("write", path, write, () => {
          if (!isDurable) return;
          // The write reached the page cache but not the disk. It stays readable and will never be flushed.
          file.write(bytes, position);
          file.loseSync();
        });
        if (isDurable) sync();
      },
      sync: async () => {
        await this.#begin("sync", path, undefined, () => file.loseSync());
        sync();
      },
      truncate: async (size) => {
        await this.#begin("truncate", path, () => file.truncate(size));
        if (isDurable) sync();
      },
      close: async () => undefined,
    };
  }
}

function directoryOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
