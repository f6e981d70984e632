import { closeSync, fsyncSync, openSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { RawLog } from "./raw-log.ts";

/**
 * Writes a changed copy of `log`, whose records `fill` appends. The copy gets the name `target` only when it is
 * complete: an operator who put half a copy in the place of the log would lose writes.
 */
export async function writeLogCopy(
  log: RawLog,
  target: string,
  fill: (append: (record: Uint8Array) => void) => Promise<void> | void,
): Promise<void> {
  const unfinished = join(dirname(target), `.${basename(target)}.${process.pid}.tmp`);
  const descriptor = openSync(unfinished, "wx", statSync(log.path).mode);
  try {
    try {
      writeFileSync(descriptor, log.header());
      await fill((record) => writeFileSync(descriptor, record));
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
    renameSync(unfinished, target);
  } finally {
    rmSync(unfinished, { force: true });
  }
}
