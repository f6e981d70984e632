import type { Disk, DiskFile, FileMode } from "../../base/ports.ts";
import { pathIn, TEMPORARY_SUFFIX } from "./file-names.ts";

/**
 * Replaces a file atomically: writes a temporary file, fsyncs it, renames it and fsyncs the directory. After a power
 * failure at any point, the file has either the old or the new content. Apache omits the last step (storage-formats 1).
 *
 * @param content the bytes, or a callback that writes them to the new file
 * @param mode the permissions of the new file, by default those of the old one
 */
export async function writeAtomically(
  disk: Disk,
  directory: string,
  name: string,
  content: Uint8Array | ((file: DiskFile) => Promise<void>),
  mode: FileMode = { like: pathIn(directory, name) },
): Promise<void> {
  const temporary = pathIn(directory, name + TEMPORARY_SUFFIX);
  await writeFlushed(disk, temporary, content, mode);
  await renameTemporary(disk, pathIn(directory, name));
  await disk.syncDirectory(directory);
}

/** Gives the temporary file of `path` its final name once `prerequisite` has resolved. It removes the file on failure. */
export async function renameTemporary(disk: Disk, path: string, prerequisite?: Promise<void>): Promise<void> {
  const temporary = path + TEMPORARY_SUFFIX;
  try {
    if (prerequisite !== undefined) await prerequisite;
    await disk.rename(temporary, path);
  } catch (error) {
    // The rename can fail even in a writable directory, for example if the target is a bind-mounted file.
    await disk.remove(temporary).catch(() => undefined);
    throw error;
  }
}

/** Writes and fsyncs a temporary file. It removes the file if that fails. */
export async function writeFlushed(
  disk: Disk,
  path: string,
  content: Uint8Array | ((file: DiskFile) => Promise<void>),
  mode: FileMode,
): Promise<void> {
  const file = await disk.create(path, mode);
  try {
    if (typeof content === "function") await content(file);
    else await file.write(content, 0);
    await file.sync();
  } catch (error) {
    await file.close().catch(() => undefined);
    await disk.remove(path).catch(() => undefined);
    throw error;
  }
  await file.close();
}

/** Waits for concurrent disk operations. Unlike `Promise.all`, it leaves none running when another has failed. */
export async function allFinished(operations: readonly (Promise<unknown> | undefined)[]): Promise<void> {
  await Promise.allSettled(operations);
  await Promise.all(operations);
}
