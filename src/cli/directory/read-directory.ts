import { readdir, readFile, realpath, stat } from "node:fs/promises";
import { isAbsolute, join, relative, sep } from "node:path";
import {
  type ExportedZnode,
  ImportError,
  relativePath,
  type SubtreeExport,
} from "../../actions/export/export-format.ts";
import type { ImportOptions } from "../../actions/import/import-plan.ts";
import { emptySource } from "../../actions/import/prune-plan.ts";
import { dataJson } from "../../actions/znode-values.ts";
import { validatePath } from "../../protocol/path.ts";
import { DATA_FILE, EXCLUDED_NAMES } from "./file-names.ts";

/** An import holds its source in memory. */
const BYTES_MAX = 256 * 1024 * 1024;
const ZNODES_MAX = 250_000;

/** What an import writes, and the settings that depend on its kind. */
export interface ImportSource extends SubtreeExport {
  readonly settings?: Pick<ImportOptions, "acceptsData" | "defaultAcl" | "raisesOnlyWithWrites">;
}

/**
 * Reads a directory for an import to `root`. Files become znodes, and folders their parents.
 * @param prunes whether a folder without a data file clears the data of its znode
 * @throws {@link ImportError} for an entry that cannot be read, or cannot become a znode
 */
export async function readDirectory(directory: string, root: string, prunes: boolean): Promise<ImportSource> {
  const top = await realpath(directory);
  const znodes = new Map<string, ExportedZnode>();
  const emptyFolders = new Set<string>();
  let [files, bytes] = [0, 0];

  /** @param folders the real paths of the folder at `path` and of its ancestors */
  async function addFolder(path: string, folders: readonly string[]): Promise<void> {
    znodes.set(path, { path, data: null });
    const names = (await readdir(folders[0]!)).filter((name) => !EXCLUDED_NAMES.includes(name));
    if (names.length === 0 && path !== "") emptyFolders.add(path);
    for (const name of names) {
      const child = `${path}/${name}`;
      const rejected = (reason: string) => new ImportError(`${join(directory, child)} ${reason}`);
      // Bytes that are not UTF-8 are read as U+FFFD, which no path may contain.
      const fault = validatePath(`/${name}`);
      if (fault !== undefined) throw rejected(`has a name that no znode can have: ${fault}`);
      const file = await realpath(join(folders[0]!, name));
      if (!isImported(relative(top, file)))
        throw rejected(`is a symbolic link to ${file}, which is not imported`);
      if (folders.includes(file)) throw rejected("is a symbolic link to a folder that contains it");
      const stats = await stat(file);
      bytes += stats.isFile() ? stats.size : 0;
      if (bytes > BYTES_MAX || znodes.size >= ZNODES_MAX)
        throw new ImportError(
          `${directory} has more than ${BYTES_MAX >> 20} MiB or ${ZNODES_MAX} entries. Import smaller folders`,
        );
      if (stats.isDirectory() && name !== DATA_FILE) await addFolder(child, [file, ...folders]);
      else if (!stats.isFile()) throw rejected("is not a regular file");
      else {
        const znode = name === DATA_FILE ? path : child;
        znodes.set(znode, { path: znode, ...dataJson(await readFile(file)) });
        files++;
      }
    }
  }

  await addFolder("", [top]).catch((error: NodeJS.ErrnoException) => {
    throw error.syscall === undefined
      ? error
      : new ImportError(`${directory} cannot be read: ${error.message}`);
  });
  if (prunes && files === 0) throw emptySource(root);
  const acceptsData = (absolute: string, dataLength: number): boolean => {
    const path = relativePath(root, absolute);
    // Only null data tells an empty folder from an empty file.
    return znodes.get(path)!.data === null && (!prunes || (dataLength === 0 && !emptyFolders.has(path)));
  };
  return {
    root,
    znodes: [...znodes.values()],
    settings: { acceptsData, defaultAcl: "inherited", raisesOnlyWithWrites: true },
  };
}

/** A link in a repository must not publish other files of the machine, such as the credentials of a pipeline. */
function isImported(path: string): boolean {
  return (
    !isAbsolute(path) && path.split(sep).every((name) => name !== ".." && !EXCLUDED_NAMES.includes(name))
  );
}
