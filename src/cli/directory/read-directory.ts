import { readdir, readFile, realpath, stat } from "node:fs/promises";
import { isAbsolute, join, relative, sep } from "node:path";
import {
  absolutePath,
  type ExportedZnode,
  ImportError,
  relativePath,
  type SubtreeExport,
} from "../../actions/export/export-format.ts";
import type { ImportSubtreeOptions } from "../../actions/import/import-subtree.ts";
import { emptySource } from "../../actions/import/prune-plan.ts";
import { dataJson } from "../../actions/znode-values.ts";
import { validatePath } from "../../protocol/path.ts";
import { DATA_FILE, isExcluded } from "./file-names.ts";

/** An import holds its source in memory. */
const BYTES_MAX = 256 * 1024 * 1024;
const ZNODES_MAX = 250_000;
/** Kubernetes keeps a volume's files in a folder that this link names, and links each key to them. */
const VOLUME_LINK = "..data";

/** What an import writes, and the settings that depend on its kind. */
export interface ImportSource extends SubtreeExport {
  readonly settings?: Pick<
    ImportSubtreeOptions,
    "files" | "requiresAll" | "acceptsData" | "defaultAcl" | "raisesOnlyWithWrites"
  >;
}

export interface ListedFile {
  readonly path: string;
  readonly znode: string;
  readonly realPath: string;
  readonly bytes: number;
}

/** The entries of a directory. Its paths are relative to the directory, and begin with a slash. */
export interface DirectoryListing {
  readonly directory: string;
  readonly files: readonly ListedFile[];
  readonly folders: readonly string[];
  /** The folders without a file at any depth. */
  readonly emptyFolders: ReadonlySet<string>;
  /** The folders that contain `.git`. */
  readonly repositories: readonly string[];
}

/**
 * Lists a directory for an import, without reading a file.
 * @throws {@link ImportError} for an entry that cannot become a znode, or if there is too much
 */
export async function listDirectory(directory: string): Promise<DirectoryListing> {
  const top = await realpath(directory);
  const files: ListedFile[] = [];
  const folders: string[] = [];
  const repositories: string[] = [];
  const emptyFolders = new Set<string>();
  let znodes = 1;
  let bytes = 0;

  /** @param ancestors the real paths of the folder at `path` and of its ancestors */
  async function addFolder(path: string, ancestors: readonly string[]): Promise<void> {
    folders.push(path);
    const entries = await readdir(ancestors[0]!, { withFileTypes: true });
    const filesBefore = files.length;
    if (entries.some(({ name }) => name === ".git")) repositories.push(path);
    const isVolume = entries.some((entry) => entry.name === VOLUME_LINK && entry.isSymbolicLink());
    const names = entries
      .map(({ name }) => name)
      .filter((name) => !isExcluded(name) && !(isVolume && name.startsWith("..")));
    for (const name of names) {
      const child = `${path}/${name}`;
      const rejected = (reason: string) => new ImportError(`${join(directory, child)} ${reason}`);
      // Bytes that are not UTF-8 are read as U+FFFD, which no path may contain.
      const fault = validatePath(`/${name}`);
      if (fault !== undefined) throw rejected(`has a name that no znode can have: ${fault}`);
      const file = await realpath(join(ancestors[0]!, name));
      if (!isImported(relative(top, file)))
        throw rejected(`is a symbolic link to ${file}, which is not imported`);
      if (ancestors.includes(file)) throw rejected("is a symbolic link to a folder that contains it");
      const stats = await stat(file);
      bytes += stats.isFile() ? stats.size : 0;
      if (bytes > BYTES_MAX || znodes >= ZNODES_MAX)
        throw new ImportError(
          `${directory} has more than ${BYTES_MAX >> 20} MiB or ${ZNODES_MAX} entries. Import smaller folders`,
        );
      if (name !== DATA_FILE) znodes++;
      if (stats.isDirectory() && name !== DATA_FILE) await addFolder(child, [file, ...ancestors]);
      else if (!stats.isFile()) throw rejected("is not a regular file");
      else
        files.push({
          path: child,
          znode: name === DATA_FILE ? path : child,
          realPath: file,
          bytes: stats.size,
        });
    }
    if (files.length === filesBefore && path !== "") emptyFolders.add(path);
  }

  await addFolder("", [top]).catch(unreadable(directory));
  return { directory, files, folders, emptyFolders, repositories };
}

/**
 * Reads the listed files for an import to `root`. Files become znodes, and folders their parents.
 * @param prunes whether a folder without a data file clears the data of its znode
 * @throws {@link ImportError} for a file that cannot be read
 */
export async function readDirectory(
  { directory, files, folders, emptyFolders }: DirectoryListing,
  root: string,
  prunes: boolean,
): Promise<ImportSource> {
  if (prunes && files.length === 0) throw emptySource(root);
  const znodes = new Map<string, ExportedZnode>(folders.map((path) => [path, { path, data: null }]));
  for (const { znode, realPath } of files)
    znodes.set(znode, { path: znode, ...dataJson(await readFile(realPath).catch(unreadable(directory))) });
  return {
    root,
    znodes: [...znodes.values()],
    settings: {
      acceptsData(absolute, { dataLength, isEmptyParent = false }) {
        const path = relativePath(root, absolute);
        // An empty znode that has never had children is exported as a file.
        const isFolder = isEmptyParent || (dataLength === 0 && !emptyFolders.has(path));
        return znodes.get(path)!.data === null && (!prunes || isFolder);
      },
      files: new Set(files.flatMap(({ path, znode }) => (path === znode ? absolutePath(root, path) : []))),
      defaultAcl: "inherited",
      raisesOnlyWithWrites: true,
      requiresAll: true,
    },
  };
}

function unreadable(directory: string): (error: NodeJS.ErrnoException) => never {
  return (error) => {
    throw error.syscall === undefined
      ? error
      : new ImportError(`${directory} cannot be read: ${error.message}`);
  };
}

/** A link in a repository must not publish other files of the machine, such as the credentials of a pipeline. */
function isImported(path: string): boolean {
  return !isAbsolute(path) && path.split(sep).every((name) => name !== ".." && !isExcluded(name));
}
