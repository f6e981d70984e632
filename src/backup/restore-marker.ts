/** A restore into a running standalone server stays in its epoch, so only this file tells it from a purge of the log. */

import { Buffer } from "node:buffer";
import { type Disk, DiskError } from "../base/ports.ts";
import { writeAtomically } from "../storage/directory/atomic-file.ts";
import { pathIn } from "../storage/directory/file-names.ts";
import type { Checkpoint } from "./checkpoint.ts";
import { checksum } from "./format/frame-seal.ts";

const NAME = "backup.restored";

/** Records a restore. It precedes the restore, so that a crash cannot leave restored data without it. */
export function markRestore(disk: Disk, dataDir: string, timeMs: number): Promise<void> {
  return writeAtomically(disk, dataDir, NAME, Buffer.from(`${new Date(timeMs).toISOString()}\n`));
}

/** Identifies the last restore. The content is not parsed, and an unreadable file must not prevent a backup. */
export async function lastRestore(disk: Disk, dataDir: string): Promise<Pick<Checkpoint, "restoreId">> {
  try {
    return { restoreId: checksum(await disk.readFile(pathIn(dataDir, NAME))).toHex() };
  } catch (error) {
    if (error instanceof DiskError) return {};
    throw error;
  }
}
