import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import type { Disk } from "../../../base/ports.ts";
import { createNodeDisk } from "../../../storage/node-disk.ts";
import { attempt } from "../../../storage/node-errors.ts";

/** The progress bar needs a turn of the event loop now and then. */
const READS_PER_TURN = 64;

/**
 * The real disk, with reads that block. A query makes thousands of small reads, and handing each to another thread
 * takes longer than the read itself. A command has nothing else to do meanwhile.
 */
export function blockingDisk(): Disk {
  const disk = createNodeDisk();
  let reads = 0;
  disk.openRead = async (path) => {
    const fd = await attempt("open", path, async () => openSync(path, "r"));
    return {
      size: fstatSync(fd).size,
      async read(into, position) {
        if (++reads % READS_PER_TURN === 0) await setImmediate();
        return attempt("read", path, async () => readSync(fd, into, 0, into.length, position));
      },
      close: async () => closeSync(fd),
    };
  };
  return disk;
}
