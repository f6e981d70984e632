import type { DiskFile } from "../../base/ports.ts";
import { writeFlushed } from "../directory/atomic-file.ts";
import { pathIn, TEMPORARY_SUFFIX } from "../directory/file-names.ts";
import type { ServerFiles } from "../set-aside/set-aside.ts";

/** Creates or replaces a log file atomically and durably. Hard links to the old file keep their content. */
export async function replaceLog(
  { disk, directory: { logDir } }: ServerFiles,
  name: string,
  write: (file: DiskFile) => Promise<void>,
): Promise<void> {
  // Apache's tools would take `log.<zxid>.tmp` for a log file, so the new file starts under another name.
  const draft = `mended.${name}${TEMPORARY_SUFFIX}`;
  await writeFlushed(disk, pathIn(logDir, draft), write, { like: pathIn(logDir, name) });
  await disk.rename(pathIn(logDir, draft), pathIn(logDir, name));
  await disk.syncDirectory(logDir);
}
