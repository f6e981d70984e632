import type { Disk, DiskFile } from "../base/ports.ts";

/** Is called before each write. It returns a promise to delay the write, which fails if the promise rejects. */
export type WriteGate = (bytes: number, path: string) => Promise<void> | undefined;

/** A disk on which all writes to new files pass a gate. */
export function gatedDisk(disk: Disk, gate: WriteGate): Disk {
  const gated = (path: string, file: DiskFile): DiskFile => ({
    write: (bytes, position) =>
      gate(bytes.length, path)?.then(() => file.write(bytes, position)) ?? file.write(bytes, position),
    sync: () => file.sync(),
    truncate: (size) => file.truncate(size),
    close: () => file.close(),
  });
  return {
    list: (directory) => disk.list(directory),
    makeDirectory: (directory) => disk.makeDirectory(directory),
    size: (path) => disk.size(path),
    readFile: (path) => disk.readFile(path),
    openRead: (path) => disk.openRead(path),
    create: async (path, mode) => gated(path, await disk.create(path, mode)),
    createDurable: async (path) => gated(path, await disk.createDurable(path)),
    openWrite: (path) => disk.openWrite(path),
    rename: (from, to) => disk.rename(from, to),
    ...(disk.link && { link: (from, to) => disk.link!(from, to) }),
    remove: (path) => disk.remove(path),
    syncDirectory: (directory) => disk.syncDirectory(directory),
    lock: (directory) => disk.lock(directory),
  };
}
