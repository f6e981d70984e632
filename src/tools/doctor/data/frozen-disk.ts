import { basename, dirname } from "node:path";
import type { Disk, DiskFile } from "../../../base/ports.ts";

const nothing = async (): Promise<void> => {};
const discarding = async (): Promise<DiskFile> => ({
  write: nothing,
  sync: nothing,
  truncate: nothing,
  close: nothing,
});

/**
 * A view of a disk on which the server's own recovery can run without side effects, because every write is discarded.
 * It lists only the files in `lengths` and ends each one there, which hides what a running server writes meanwhile.
 */
export function frozenDisk(
  disk: Pick<Disk, "size" | "readFile" | "openRead">,
  lengths: ReadonlyMap<string, number>,
): Disk {
  return {
    list: async (directory) =>
      [...lengths.keys()].filter((path) => dirname(path) === directory).map((path) => basename(path)),
    size: async (path) => lengths.get(path) ?? disk.size(path),
    readFile: (path) => disk.readFile(path),
    async openRead(path) {
      const reader = await disk.openRead(path);
      const size = lengths.get(path) ?? reader.size;
      return {
        size,
        read: async (into, position) =>
          position >= size ? 0 : reader.read(into.subarray(0, size - position), position),
        close: () => reader.close(),
      };
    },
    create: discarding,
    createDurable: discarding,
    openWrite: discarding,
    makeDirectory: nothing,
    rename: nothing,
    remove: nothing,
    syncDirectory: nothing,
    lock: async () => ({ release: nothing }),
  };
}
