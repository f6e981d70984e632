import { ZXID_ZERO, type Zxid, zxidFromHex } from "../../src/protocol/zxid.ts";
import { adlerOf } from "../../src/storage/checksum.ts";
import { installNames, logNames, snapshotNames } from "../../src/storage/directory/file-names.ts";
import {
  END_OF_RECORD,
  LOG_HEADER_BYTES,
  PAYLOAD_BYTES_MIN,
  payloadZxid,
  RECORD_HEAD_BYTES,
} from "../../src/storage/log/log-format.ts";
import { CONFIG_FILE, MEMBERS_FILE } from "../virtual/virtual-config.ts";
import type { VirtualDisk } from "../virtual/virtual-disk.ts";
import type { VirtualFile } from "../virtual/virtual-file.ts";

/** Where a simulated server keeps its logs, snapshots and epochs. */
export const DATA_DIRECTORY = "/data/version-2/";
/** Where it keeps its logs instead, if it has a `dataLogDir`. */
export const LOG_DIRECTORY = "/logs/version-2/";
const ACCEPTED_EPOCH = `${DATA_DIRECTORY}acceptedEpoch`;
const CURRENT_EPOCH = `${DATA_DIRECTORY}currentEpoch`;

/** What would be on a server's disk after a power failure now. */
export interface DurableState {
  readonly accepted: number | undefined;
  readonly current: number | undefined;
  /** The zxid of the last record or the newest snapshot, whichever is higher; 0 if there is neither. */
  readonly lastZxid: Zxid;
  /** The version of the dynamic configuration file, or 0 if the members are listed in zoo.cfg itself. */
  readonly configVersion: Zxid;
  /** The sorted lines of the dynamic configuration file; empty if there is no such file. */
  readonly configLines: readonly string[];
  /** The zxids of the snapshots, newest first. */
  readonly snapshots?: readonly Zxid[];
  /** Whether `currentEpoch` keeps other versions from starting. */
  readonly isFenced?: boolean;
  /** Whether the data is damaged, or its repair is not complete. */
  readonly isDamaged?: boolean;
  /** Whether a leader's complete snapshot is waiting to replace the other files. */
  readonly isInstalling?: boolean;
  /** The number of damaged files that the server has set aside. */
  readonly keptFiles?: number;
  /** The number of log files. */
  readonly logFiles?: number;
  /** Whether the txn is in the log or covered by a snapshot. */
  has(zxid: Zxid): boolean;
}

/** One record that has become durable. */
export interface DurableRecord {
  readonly zxid: Zxid;
  /** The zxid of the preceding record or snapshot on this disk, if there is one. */
  readonly previous: Zxid | undefined;
  readonly bytes: Uint8Array;
}

/** Returns the names of those files that are in one of the two directories. */
export function dataFileNames(paths: Iterable<string>): string[] {
  const names: string[] = [];
  for (const path of paths) {
    if (path.startsWith(DATA_DIRECTORY)) names.push(path.slice(DATA_DIRECTORY.length));
    else if (path.startsWith(LOG_DIRECTORY)) names.push(path.slice(LOG_DIRECTORY.length));
  }
  return names;
}

interface ParsedLog {
  readonly file: VirtualFile;
  version: number;
  /** Where the next record starts. */
  end: number;
  readonly zxids: Zxid[];
}

/**
 * Tracks the durable contents of a server's disk with its own file reader. It does not rely on the server's view, so it
 * also exposes a disk that only pretends to sync.
 */
export class DurableView implements DurableState {
  readonly #logged: (record: DurableRecord) => void;
  readonly #epochs = new Map<
    string,
    { file: VirtualFile; version: number; epoch: number; isFenced: boolean }
  >();
  #disk: VirtualDisk;
  #config: { readonly file: VirtualFile; readonly version: number; readonly zxid: Zxid } | undefined;
  #logs: { readonly name: string; readonly log: ParsedLog }[] = [];
  #snapshots: Zxid[] = [];
  #zxids = new Set<Zxid>();
  /** The version of the disk's directory entries that `#logs` and `#snapshots` reflect. */
  #namesVersion = -1;
  #frozen: { wasFenced: boolean } | undefined;

  constructor(disk: VirtualDisk, logged: (record: DurableRecord) => void) {
    this.#disk = disk;
    this.#logged = logged;
  }

  /** Switches to the disk that a reboot produced. */
  use(disk: VirtualDisk): void {
    this.#disk = disk;
    this.#namesVersion = -1;
    this.#epochs.clear();
    this.refresh();
  }

  /**
   * Keeps reporting the current txns until the server has repaired its files. The server has acknowledged them, so the
   * checkers require them regardless of damage to the files.
   */
  freeze(): void {
    this.#frozen = { wasFenced: false };
  }

  /** Undoes {@link freeze}. */
  thaw(): void {
    this.#frozen = undefined;
    this.refresh();
  }

  get isFrozen(): boolean {
    return this.#frozen !== undefined;
  }

  get isFenced(): boolean {
    return this.#epoch(CURRENT_EPOCH)?.isFenced ?? false;
  }

  get isDamaged(): boolean {
    return this.isFrozen || this.isFenced;
  }

  get isInstalling(): boolean {
    return installNames(this.#names()).length > 0;
  }

  get keptFiles(): number {
    return this.#names().filter(
      (name) => /^damaged\.\w+\.(log|snapshot)\./.test(name) && !name.endsWith(".tmp"),
    ).length;
  }

  get logFiles(): number {
    return logNames(this.#names()).length;
  }

  get accepted(): number | undefined {
    return this.#epoch(ACCEPTED_EPOCH)?.epoch;
  }

  get current(): number | undefined {
    return this.#epoch(CURRENT_EPOCH)?.epoch;
  }

  get configLines(): readonly string[] {
    const path = /^dynamicConfigFile=(.*)$/m.exec(this.#durableText(this.#configFile))?.[1];
    return path === undefined ? [] : this.#durableText(path).split("\n").sort();
  }

  get #configFile(): string {
    return this.#disk.durableFiles.has(MEMBERS_FILE) ? MEMBERS_FILE : CONFIG_FILE;
  }

  #durableText(path: string): string {
    const file = this.#disk.durableFiles.get(path);
    return file === undefined ? "" : Buffer.from(file.durable.toBytes()).toString("latin1");
  }

  get configVersion(): Zxid {
    const file = this.#disk.durableFiles.get(this.#configFile);
    if (file === undefined) return ZXID_ZERO;
    if (this.#config?.file !== file || this.#config.version !== file.durableVersion) {
      const text = Buffer.from(file.durable.toBytes()).toString("latin1");
      const hex = /^dynamicConfigFile=.*\.dynamic\.([0-9a-f]+)$/m.exec(text)?.[1];
      const zxid = hex === undefined ? ZXID_ZERO : zxidFromHex(hex)!;
      this.#config = { file, version: file.durableVersion, zxid };
    }
    return this.#config.zxid;
  }

  get lastZxid(): Zxid {
    return Math.max(this.lastRecord ?? 0, this.#snapshots[0] ?? 0) as Zxid;
  }

  get lastRecord(): Zxid | undefined {
    for (let i = this.#logs.length - 1; i >= 0; i--) {
      const last = this.#logs[i]!.log.zxids.at(-1);
      if (last !== undefined) return last;
    }
    return undefined;
  }

  get snapshots(): readonly Zxid[] {
    return this.#snapshots;
  }

  has(zxid: Zxid): boolean {
    return zxid <= (this.#snapshots[0] ?? 0) || this.#zxids.has(zxid);
  }

  /** Whether the txn has a log record, as opposed to being covered only by a snapshot. */
  hasRecord(zxid: Zxid): boolean {
    return this.#zxids.has(zxid);
  }

  /** Reads the data that has become durable since the last call. */
  refresh(): void {
    if (this.#frozen !== undefined) {
      this.#frozen.wasFenced ||= this.isFenced;
      const isRepaired = this.isInstalling || (this.#frozen.wasFenced && !this.isFenced);
      if (!isRepaired) return;
      this.#frozen = undefined;
    }
    // Nearly every call is for an append to the newest log, which needs no directory listing.
    const changed = this.#logs.find(({ log }) => log.version !== log.file.durableVersion);
    const isAppend = changed === undefined || changed === this.#logs.at(-1);
    if (this.#namesVersion !== this.#disk.durableNamesVersion || !isAppend) this.#readDirectory();
    else if (changed !== undefined) this.#parse(changed.log);
  }

  #names(): string[] {
    return dataFileNames(this.#disk.durableFiles.keys());
  }

  #readDirectory(): void {
    this.#namesVersion = this.#disk.durableNamesVersion;
    const files = this.#disk.durableFiles;
    const local = this.#names();
    // A completely received leader snapshot defines the state, because a restart finishes installing it regardless of
    // any old files.
    const [install] = installNames(local);
    const snapshots = install === undefined ? snapshotNames(local) : [install];
    this.#snapshots = snapshots.map(({ zxid }) => zxid);
    const known = new Map(this.#logs.map(({ name, log }) => [name, log]));
    this.#logs = [];
    for (const { name } of install === undefined ? logNames(local) : []) {
      const file = files.get(DATA_DIRECTORY + name) ?? files.get(LOG_DIRECTORY + name)!;
      const old = known.get(name);
      const isKnown = old?.file === file;
      if (isKnown) known.delete(name);
      const log = isKnown ? old : { file, version: -1, end: LOG_HEADER_BYTES, zxids: [] };
      this.#logs.push({ name, log });
      if (log.version !== file.durableVersion) this.#parse(log);
    }
    if (known.size > 0) this.#collect();
  }

  #collect(): void {
    this.#zxids = new Set();
    for (const { log } of this.#logs) for (const zxid of log.zxids) this.#zxids.add(zxid);
  }

  #parse(log: ParsedLog): void {
    const { file } = log;
    log.version = file.durableVersion;
    if (file.takeDurableFrom() < log.end && log.zxids.length > 0) {
      log.end = LOG_HEADER_BYTES;
      log.zxids.length = 0;
      this.#collect();
    }
    const head = Buffer.allocUnsafe(RECORD_HEAD_BYTES);
    while (file.durable.read(head, log.end) === RECORD_HEAD_BYTES) {
      const length = head.readInt32BE(8);
      const from = log.end + RECORD_HEAD_BYTES;
      if (length < PAYLOAD_BYTES_MIN || from + length >= file.durable.size) break;
      const bytes = Buffer.allocUnsafe(length + 1);
      file.durable.read(bytes, from);
      const payload = bytes.subarray(0, length);
      const end = bytes[length];
      // A record that lacks only its end byte is valid, because its checksum proves it complete (storage-format.md).
      if ((end !== END_OF_RECORD && end !== 0) || adlerOf(payload) !== head.readUInt32BE(4)) break;
      const zxid = payloadZxid(payload)!;
      const previous = this.#before(zxid);
      log.zxids.push(zxid);
      this.#zxids.add(zxid);
      this.#logged({ zxid, previous, bytes: payload });
      log.end = from + length + 1;
    }
  }

  /** Finds the record or snapshot that precedes a newly appended record. */
  #before(zxid: Zxid): Zxid | undefined {
    const record = this.lastRecord;
    const snapshot = this.#snapshots.find((at) => at < zxid);
    if (record === undefined) return snapshot;
    return Math.max(record, snapshot ?? 0) as Zxid;
  }

  #epoch(path: string): { readonly epoch: number; readonly isFenced: boolean } | undefined {
    const file = this.#disk.durableFiles.get(path);
    if (file === undefined) return undefined;
    const known = this.#epochs.get(path);
    if (known?.file === file && known.version === file.durableVersion) return known;
    const [number, fence] = this.#durableText(path).split(" ");
    const read = { file, version: file.durableVersion, epoch: Number(number), isFenced: fence !== undefined };
    this.#epochs.set(path, read);
    return read;
  }
}
