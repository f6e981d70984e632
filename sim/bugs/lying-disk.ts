import type { Disk, DiskFile } from "../../src/base/ports.ts";

/** For each kind of false result, selects the files that it applies to. */
export interface Lies {
  /** A sync reports success but does nothing. */
  readonly sync?: (path: string) => boolean;
  /** A removal reports success but leaves the file. */
  readonly remove?: (path: string) => boolean;
  /** A truncation reports success but never reaches the disk. */
  readonly truncate?: (path: string) => boolean;
  /** A failed write reports success. */
  readonly failure?: (path: string) => boolean;
  /** An existing file is reported as missing. */
  readonly find?: (path: string) => boolean;
}

/** Wraps a disk so that it reports false results for the files that `lies` selects. */
export function lyingDisk(disk: Disk, lies: Lies): Disk {
  /** Files that appear truncated to readers but are intact on disk. */
  const cut = new Set<string>();
  const file = (path: string, real: DiskFile): DiskFile => lyingFile(path, real, lies, cut);
  return {
    list: (directory) => disk.list(directory),
    makeDirectory: (directory) => disk.makeDirectory(directory),
    size: async (path) => (lies.find?.(path) === true ? undefined : await disk.size(path)),
    readFile: (path) => disk.readFile(path),
    openRead: (path) => disk.openRead(path),
    create: async (path) => file(path, await disk.create(path)),
    createDurable: async (path) =>
      lies.sync?.(path) === true
        ? file(path, await disk.create(path))
        : file(path, await disk.createDurable(path)),
    openWrite: async (path) => file(path, await disk.openWrite(path)),
    rename: (from, to) => disk.rename(from, to),
    link: (from, to) => disk.link!(from, to),
    remove: async (path) => {
      if (lies.remove?.(path) !== true) await disk.remove(path);
    },
    syncDirectory: (directory) => disk.syncDirectory(directory),
    lock: (directory) => disk.lock(directory),
  };
}

function lyingFile(path: string, real: DiskFile, lies: Lies, cut: Set<string>): DiskFile {
  const done = async (work: Promise<void>): Promise<void> =>
    lies.failure?.(path) === true ? await work.catch(() => undefined) : await work;
  return {
    write: (bytes, position) => done(real.write(bytes, position)),
    sync: async () => {
      if (lies.sync?.(path) !== true && !cut.has(path)) await done(real.sync());
    },
    truncate: async (size) => {
      if (lies.truncate?.(path) === true) cut.add(path);
      await real.truncate(size);
    },
    close: () => real.close(),
  };
}
