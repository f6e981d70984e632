import { existsSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { JuteError } from "../../protocol/jute-reader.ts";
import { ZXID_NONE, type Zxid, zxidFromHex } from "../../protocol/zxid.ts";
import { createNodeDisk } from "../../storage/node-disk.ts";
import { NewerSnapshotError } from "../../storage/snapshot/snapshot-decoder.ts";
import type { SnapshotSink } from "../../storage/snapshot/snapshot-port.ts";
import { readSnapshot } from "../../storage/snapshot/snapshot-reader.ts";
import { ToolkitError } from "./toolkit.ts";

/** Throws a ToolkitError with Apache's message unless `path` is a file. */
export function requireFile(path: string, exitCode: number): void {
  if (!existsSync(path)) throw new ToolkitError(`File '${resolve(path)}' does not exist.`, exitCode);
  if (statSync(path).isDirectory())
    throw new ToolkitError(`'${resolve(path)}' is a directory. it must be a file.`, exitCode);
}

/** Returns the zxid in the name of a snapshot, or -1 if the file has another name. */
export function zxidInName(path: string): Zxid {
  return zxidFromHex(/^snapshot\.([^.]+)/.exec(basename(path))?.[1] ?? "") ?? ZXID_NONE;
}

/**
 * Reads a snapshot of any name into `sink`; the extension determines its compression. Resolves with a message if the
 * file is damaged. The sink has then received everything before the place where the damage was noticed.
 */
export async function readSnapshotFile(
  path: string,
  sink: Omit<SnapshotSink, "digest">,
): Promise<string | undefined> {
  requireFile(path, 1);
  const compression = (["gz", "snappy"] as const).find((extension) => path.endsWith(`.${extension}`)) ?? "";
  try {
    await readSnapshot(
      { name: basename(path), zxid: zxidInName(path), compression },
      { ...sink, digest: () => undefined },
      { disk: createNodeDisk(), directory: dirname(path) },
    );
    return undefined;
  } catch (error) {
    if (!(error instanceof JuteError || error instanceof NewerSnapshotError)) throw error;
    return `${path} is not an intact snapshot: ${error.message}`;
  }
}
