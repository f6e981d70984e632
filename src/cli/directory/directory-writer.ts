import { createHash, randomUUID } from "node:crypto";
import type { Stats } from "node:fs";
import { chmod, lstat, mkdir, readdir, readFile, rename, rm, rmdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import { ActionError } from "../../actions/action-error.ts";
import { forEachSettled } from "../../actions/follow/for-each-settled.ts";
import { isWithin } from "../../actions/inspect.ts";
import { flushFolder, type Permissions, stageFile } from "../../base/replace-file.ts";
import { nameOf, parentOf, pathAndAncestors } from "../../protocol/path.ts";
import { copyAcl, involvesAcl } from "../../tools/posix-acl.ts";
import type { Entry, EntryKind, FileLayout } from "./file-layout.ts";
import { DATA_FILE, fileKey, isStaged, type NameRules, STAGED_PREFIX } from "./file-names.ts";
import type { Manifest } from "./manifest.ts";
import { lstatIfPresent, type StateFolder } from "./state-folder.ts";

/** The content part of a folder's fingerprint. That of a file is its SHA-256. */
const FOLDER = "folder";
/** The fingerprint of a path before the export has written it. */
const UNWRITTEN = "";
const WORLD_READABLE = 0o004;

/** How many files and folders an update has changed. */
export interface DirectoryUpdate {
  readonly written: number;
  readonly deleted: number;
}

export interface WriterOptions {
  readonly onWarning: (text: string) => void;
  /** The ensemble may then admit nobody without credentials, so `world:anyone` need not include the machine's users. */
  readonly hasCredentials?: boolean | undefined;
}

/** Makes a directory match a layout. It deletes only what its manifest lists, and follows no symbolic link. */
export class DirectoryWriter {
  readonly #state: StateFolder;
  readonly #rules: NameRules;
  readonly #manifest: Manifest;
  readonly #onWarning: (text: string) => void;
  /** The permissions that a new file or folder can get if everyone may read its znode. */
  readonly #publicMask: number;
  readonly #hashes = new WeakMap<Uint8Array, string>();
  /** What was at each path before the current update. */
  readonly #stats = new Map<string, Promise<Stats | undefined>>();

  constructor(state: StateFolder, rules: NameRules, manifest: Manifest, options: WriterOptions) {
    this.#state = state;
    this.#rules = rules;
    this.#manifest = manifest;
    this.#onWarning = options.onWarning;
    this.#publicMask = options.hasCredentials ? 0o770 : 0o777;
  }

  /** What the export has written at a path. */
  kindOf(path: string): EntryKind | undefined {
    const fingerprint = this.#manifest.entries.get(path)?.at(-1);
    if (fingerprint === undefined) return undefined;
    return fingerprint.startsWith(FOLDER) ? "folder" : "file";
  }

  /** Whether the export has written the entry's content at a path. */
  hasContent(path: string, { data }: Entry): boolean {
    return (
      this.#manifest.entries
        .get(path)
        ?.at(-1)
        ?.startsWith(data === null ? FOLDER : this.#hashOf(data)) === true
    );
  }

  /** The written paths that the layout lacks, or at which it changes between file and folder. Children come first. */
  obsoletePaths({ entries, retained, kept }: FileLayout): string[] {
    const obsolete = [...this.#manifest.entries].filter(([path, fingerprints]) => {
      const entry = entries.get(path);
      if (entry === undefined) return !kept.has(path) && !retained.some((top) => isWithin(path, top));
      return fingerprints.some(
        (each) => each !== UNWRITTEN && each.startsWith(FOLDER) !== (entry.data === null),
      );
    });
    return obsolete
      .map(([path]) => path)
      .sort()
      .reverse();
  }

  /**
   * @param verifies whether to compare the files themselves, and not only the manifest
   * @throws ActionError, before any change, if something that the export has not written is in the way
   */
  async update(layout: FileLayout, verifies: boolean): Promise<DirectoryUpdate> {
    this.#stats.clear();
    if (verifies) await this.#removeStaged(layout);
    const obsolete = this.obsoletePaths(layout);
    const deletions = await this.#deletable(obsolete);
    const writes = await this.#outdated(layout, deletions, verifies);
    const { ephemerals } = this.#manifest;
    const retyped = [...layout.entries].filter(
      ([path, { isEphemeral }]) => ephemerals.has(path) !== isEphemeral,
    );
    if (obsolete.length + writes.length + retyped.length === 0) return { written: 0, deleted: 0 };
    const replaced = await Promise.all(writes.map(([path]) => this.#replacedFile(path)));
    const hasAcls = involvesAcl(replaced.flatMap((old) => old?.file ?? []));
    const staged = new Map<string, string>();
    try {
      // A full disk stops the update here, before its first visible change.
      await forEachSettled(writes, async ([path, entry]) => {
        if (entry.data !== null) staged.set(path, await this.#stage(path, entry, deletions, hasAcls));
      });
      for (const [path, { isEphemeral }] of retyped) ephemerals[isEphemeral ? "add" : "delete"](path);
      for (const [path, entry] of writes)
        this.#manifest.entries.set(path, [
          ...new Set([UNWRITTEN, ...(this.#manifest.entries.get(path) ?? []), this.#fingerprint(entry)]),
        ]);
      await this.#state.writeManifest(this.#manifest);
      await this.#publish([...deletions.values()], writes, staged);
    } catch (error) {
      await Promise.allSettled([...staged.values()].map((file) => rm(file, { force: true })));
      throw error;
    }
    for (const path of obsolete) this.#manifest.entries.delete(path);
    for (const path of obsolete) if (!layout.entries.has(path)) ephemerals.delete(path);
    for (const [path, entry] of writes) this.#manifest.entries.set(path, [this.#fingerprint(entry)]);
    await this.#state.writeManifest(this.#manifest);
    return { written: writes.length, deleted: deletions.size };
  }

  /** Writes the temporary file for an entry, and resolves with its path. */
  async #stage(
    path: string,
    { data, isPublic }: Entry,
    deletions: ReadonlyMap<string, string>,
    hasAcls: boolean,
  ): Promise<string> {
    // A new folder passes on the group and the default ACL that it inherits.
    let folder = parentOf(path)!;
    while (
      folder !== "/" &&
      (deletions.has(this.#keyOf(folder)) || !(await this.#statsOf(folder))?.isDirectory())
    )
      folder = parentOf(folder)!;
    const temporary = join(this.#fileOf(folder), STAGED_PREFIX + randomUUID());
    const old = await this.#replacedFile(path);
    const like = old && {
      ...old,
      mode: keptMode(old, isPublic),
      copyAcl: hasAcls ? copyAcl.bind(undefined, old.file) : undefined,
    };
    await stageFile(temporary, data!, { mode: isPublic ? 0o644 & this.#publicMask : 0o600, like });
    const now = old && (await lstat(temporary));
    if (now?.uid !== old?.uid || now?.gid !== old?.gid)
      this.#onWarning(
        `${this.#fileOf(path)} cannot keep its owner and group, because this user may not assign them.`,
      );
    return temporary;
  }

  /** The file that has held the same znode's data, which moves when the znode changes between file and folder. */
  async #replacedFile(path: string): Promise<(Permissions & { file: string }) | undefined> {
    for (const each of [path, nameOf(path) === DATA_FILE ? parentOf(path)! : `${path}/${DATA_FILE}`]) {
      const stats = each === "/" ? undefined : await this.#statsOf(each);
      if (stats?.isFile()) return { ...stats, file: this.#fileOf(each) };
    }
    return undefined;
  }

  /** Deletes the temporary files of a killed process. */
  async #removeStaged({ entries }: FileLayout): Promise<void> {
    const paths = [...this.#manifest.entries.keys(), ...entries.keys()];
    const folders = paths.flatMap((path) =>
      pathAndAncestors(
        this.kindOf(path) === "folder" || entries.get(path)?.data === null ? path : parentOf(path)!,
      ),
    );
    await forEachSettled(new Set(["/", ...folders]), async (folder) => {
      if (folder !== "/" && !(await this.#statsOf(folder))?.isDirectory()) return;
      for (const name of (await readdir(this.#fileOf(folder))).filter(isStaged))
        await unlink(join(this.#fileOf(folder), name));
    });
  }

  /** The obsolete paths that are still as they were written, by their file keys. */
  async #deletable(obsolete: readonly string[]): Promise<Map<string, string>> {
    const deletions = new Map<string, string>();
    for (const path of obsolete) {
      const stats = await this.#statsOf(path);
      if (stats === undefined) continue;
      const names = stats.isDirectory() ? await readdir(this.#fileOf(path)) : [];
      if (
        (await this.#isOwn(path, stats)) &&
        names.every((name) => deletions.has(this.#keyOf(`${path}/${name}`)))
      )
        deletions.set(this.#keyOf(path), path);
      else
        this.#onWarning(
          `${this.#fileOf(path)} is not deleted, because it has content that the export has not written.`,
        );
    }
    return deletions;
  }

  /** The entries to write, parents first. */
  async #outdated(
    { entries }: FileLayout,
    deletions: ReadonlyMap<string, string>,
    verifies: boolean,
  ): Promise<[string, Entry][]> {
    const outdated = new Set<string>();
    // Folders are always examined, so that no file is written through a link that has replaced one.
    const candidates = [...entries].filter(
      ([path, entry]) => verifies || entry.data === null || !this.#isRecorded(path, entry),
    );
    await forEachSettled(candidates, async ([path, entry]) => {
      const stats = deletions.has(this.#keyOf(path)) ? undefined : await this.#statsOf(path);
      if (stats === undefined || !(await this.#isCurrent(path, entry, stats))) outdated.add(path);
    });
    return candidates.filter(([path]) => outdated.has(path));
  }

  async #isCurrent(path: string, entry: Entry, stats: Stats): Promise<boolean> {
    const file = this.#fileOf(path);
    const isFolder = entry.data === null;
    if (isFolder ? !stats.isDirectory() : !stats.isFile())
      throw new ActionError(
        `${file} is ${stats.isSymbolicLink() ? "a symbolic link" : `not a ${isFolder ? "folder" : "regular file"}`}, and the export does not replace it. Move it away.`,
      );
    if (await this.#isOwn(path, stats))
      return this.#isRecorded(path, entry) && (entry.isPublic || (stats.mode & WORLD_READABLE) === 0);
    // An existing folder keeps its mode, and is never deleted.
    if (isFolder) return true;
    if (stats.size === 0 || (await readFile(file)).equals(entry.data)) return false;
    if (!this.#manifest.entries.has(path))
      throw new ActionError(`${file} is not a file of this export, which does not replace it. Move it away.`);
    this.#onWarning(`Replacing ${file}, whose content the export has not written.`);
    return false;
  }

  async #publish(
    deletions: readonly string[],
    writes: readonly [string, Entry][],
    staged: ReadonlyMap<string, string>,
  ): Promise<void> {
    const changedFolders = new Set<string>();
    for (const path of deletions) {
      await ((await this.#statsOf(path))!.isDirectory() ? rmdir : unlink)(this.#fileOf(path));
      changedFolders.add(parentOf(path)!).delete(path);
    }
    for (const [path, { data, isPublic }] of writes) {
      const file = this.#fileOf(path);
      changedFolders.add(parentOf(path)!);
      if (data !== null) await rename(staged.get(path)!, file);
      else {
        await mkdir(file, { recursive: true, mode: isPublic ? 0o755 & this.#publicMask : 0o700 });
        const stats = await lstat(file);
        if (keptMode(stats, isPublic) !== stats.mode) await chmod(file, keptMode(stats, isPublic));
      }
    }
    await forEachSettled(changedFolders, (path) => flushFolder(this.#fileOf(path)));
  }

  #isRecorded(path: string, entry: Entry): boolean {
    return this.#manifest.entries.get(path)?.join() === this.#fingerprint(entry);
  }

  async #isOwn(path: string, stats: Stats): Promise<boolean> {
    const fingerprints = this.#manifest.entries.get(path);
    if (fingerprints === undefined || !(stats.isFile() || stats.isDirectory())) return false;
    const content = stats.isFile() ? this.#hashOf(await readFile(this.#fileOf(path))) : FOLDER;
    return fingerprints.some((each) => each.startsWith(content));
  }

  /** Undefined if the path is missing, or lies below anything but real folders. */
  #statsOf(path: string): Promise<Stats | undefined> {
    const read = async (parent: string): Promise<Stats | undefined> =>
      parent === "/" || (await this.#statsOf(parent))?.isDirectory()
        ? lstatIfPresent(this.#fileOf(path))
        : undefined;
    return this.#stats.getOrInsertComputed(path, () => read(parentOf(path)!));
  }

  #fingerprint({ data, isPublic }: Entry): string {
    return `${data === null ? FOLDER : this.#hashOf(data)} ${isPublic ? "public" : "private"}`;
  }

  #hashOf(data: Uint8Array): string {
    return this.#hashes.getOrInsertComputed(data, () => createHash("sha256").update(data).digest("hex"));
  }

  #keyOf(path: string): string {
    return fileKey(path, this.#rules);
  }

  #fileOf(path: string): string {
    return join(this.#state.directory, path);
  }
}

/** A mode changes only if it lets everyone read what is restricted. The owner alone then keeps access. */
function keptMode({ mode }: Permissions, isPublic: boolean): number {
  return isPublic || (mode & WORLD_READABLE) === 0 ? mode : mode & 0o7700;
}
