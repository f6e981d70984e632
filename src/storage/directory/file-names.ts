import { type Zxid, zxidFromHex, zxidToHex } from "../../protocol/zxid.ts";

/** `snapshot.compression.method`; also the extension of the file. */
export type SnapshotCompression = "" | "gz" | "snappy";

export interface LogName {
  readonly name: string;
  /** Zxid of the first record. */
  readonly zxid: Zxid;
}

export interface SnapshotName {
  readonly name: string;
  /** Last processed zxid when the snapshot was begun. */
  readonly zxid: Zxid;
  readonly compression: SnapshotCompression;
}

/** The suffix of a file during an atomic write. One left by a crash is never read as data (storage-formats 1). */
export const TEMPORARY_SUFFIX = ".tmp";

/** Marks a member that `menagerie recover` has emptied. It must not vote until a leader has sent it the data. */
export const AWAITING_LEADER = "awaiting-leader";

/** The file in `dataLogDir` with which an operator confirms that there is no data. */
export const INITIALIZE_MARKER = "initialize";

export function logName(zxid: Zxid): string {
  return `log.${zxidToHex(zxid)}`;
}

export function snapshotName(zxid: Zxid, compression: SnapshotCompression): string {
  return compression === "" ? `snapshot.${zxidToHex(zxid)}` : `snapshot.${zxidToHex(zxid)}.${compression}`;
}

/**
 * Returns the name of a complete snapshot that is waiting to replace the server's state (see `completeInstall`). Other
 * programs do not recognize this name and ignore the file.
 */
export function installName(zxid: Zxid, compression: SnapshotCompression): string {
  return `install.${snapshotName(zxid, compression)}`;
}

/** Finds the snapshots in `names` that are waiting to be installed. {@link SnapshotName.name} is the full file name. */
export function installNames(names: readonly string[]): SnapshotName[] {
  const begun = names.filter((name) => name.startsWith("install."));
  return snapshotNames(begun.map((name) => name.slice("install.".length))).map((snapshot) => ({
    ...snapshot,
    name: `install.${snapshot.name}`,
  }));
}

/** Finds the log files in `names`, sorted numerically by zxid, so that log.9 comes before log.10. */
export function logNames(names: readonly string[]): LogName[] {
  const found: LogName[] = [];
  for (const name of names) {
    const match = /^log\.([0-9a-f]{1,16})$/i.exec(name);
    const zxid = match === null ? undefined : zxidFromHex(match[1]!);
    if (zxid !== undefined) found.push({ name, zxid });
  }
  return found.sort((a, b) => a.zxid - b.zxid);
}

/** Finds the snapshots in `names`, newest first. For equal zxids, the uncompressed one comes first. */
export function snapshotNames(names: readonly string[]): SnapshotName[] {
  const found: SnapshotName[] = [];
  for (const name of names) {
    const match = /^snapshot\.([0-9a-f]{1,16})(?:\.(gz|snappy))?$/i.exec(name);
    const zxid = match === null ? undefined : zxidFromHex(match[1]!);
    if (zxid !== undefined) {
      found.push({ name, zxid, compression: (match![2]?.toLowerCase() ?? "") as SnapshotCompression });
    }
  }
  return found.sort((a, b) => b.zxid - a.zxid || (a.name < b.name ? -1 : 1));
}

/** Whether a name looks like a log file. This loose check, like the next, detects files in the wrong directory. */
export function isLogFileName(name: string): boolean {
  return name.startsWith("log.");
}

export function isSnapshotFileName(name: string): boolean {
  return name.startsWith("snapshot.");
}

/** Whether a name is the temporary file of an unfinished snapshot, written by this server or by Apache. */
export function isSnapshotLeftover(name: string): boolean {
  return /^(install\.)?snapshot\./.test(name) && name.endsWith(TEMPORARY_SUFFIX);
}

/** Joins a directory and a file name. The `Disk` port does not normalize paths. */
export function pathIn(directory: string, name: string): string {
  return directory.endsWith("/") ? `${directory}${name}` : `${directory}/${name}`;
}
