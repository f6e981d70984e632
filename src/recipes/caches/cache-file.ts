import { mkdir, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { replaceFile } from "../../base/replace-file.ts";

/** Resolves with undefined if the file is missing or empty. */
export async function readCacheFile(file: string): Promise<Uint8Array | undefined> {
  try {
    const data = await readFile(file);
    return data.length === 0 ? undefined : data;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** Replaces the file atomically, so several processes can share it. Only its owner can read it. */
export async function writeCacheFile(file: string, data: Uint8Array): Promise<void> {
  await mkdir(dirname(file), { recursive: true });
  await replaceFile(file, data);
}
