import { createHash } from "node:crypto";
import type { Stats } from "node:fs";
import { chmod, lstat, mkdir, readdir, readFile, rename, rm, rmdir, unlink } from "node:fs/promises";
import { join } from "node:path";
import { ActionError } from "../../actions/action-error.ts";
import { forEachSettled } from "../../actions/follow/for-each-settled.ts";
import { isWithin } from "../../actions/inspect.ts";
import { flushFolder } from "../../base/replace-file.ts";
import { parentOf } from "../../protocol/path.ts";
import type { Entry, FileLayout } from "./file-layout.ts";
import { fileKey } from "./file-names.ts";
import { type FileSystemTraits, lstatIfPresent, type Manifest, type StateFolder } from "./state-folder.ts";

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

/** Makes a directory match a layout. It deletes only what its manifest lists, and follows no symbolic link. */
export class DirectoryWriter {
  readonly #state: StateFolder;
  readonly #traits: FileSystemTraits;
  readonly #manifest: Manifest;
  readonly #onWarning: (text: string) => void;
  readonly #hashes = new WeakMap<Uint8Array, string>();
  /** What was at each path before the current update. */
  readonly #stats = new Map<string, Promise<Stats | undefined>>();

  constructor(
    state: StateFolder,
    traits: FileSystemTraits,
    manifest: Manifest,
    onWarning: (text: string) => void,
  ) {
    this.#state = state;
    this.#traits = traits;
    this.#manifest = manifest;
    this.#onWarning = onWarning;
  }

  /** The written paths that the layout lacks, or at which it changes between file and folder. Children come first. */
  obsoletePaths({ entries, retained }: FileLayout): string[] {
    const obsolete = [...this.#manifest].filter(([path, fingerprints]) => {
      const entry = entries.get(path);
      if (entry === undefined) return !retained.some((top) => isWithin(path, top));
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
    const obsolete = this.obsoletePaths(layout);
    const deletions = await this.#deletable(obsolete);
    const writes = await this.#outdated(layout, deletions, verifies);
    if (obsolete.length + writes.length === 0) return { written: 0, deleted: 0 };
    const staged = new Map<string, string>();
    try {
      // A full disk stops the update here, before its first visible change.
      await forEachSettled(writes, async ([path, { data, isPublic }]) => {
        if (data !== null) staged.set(path, await this.#state.stage(data, isPublic ? 0o644 : 0o600));
      });
      for (const [path, entry] of writes)
        this.#manifest.set(path, [
          ...new Set([UNWRITTEN, ...(this.#manifest.get(path) ?? []), this.#fingerprint(entry)]),
        ]);
      await this.#state.writeManifest(this.#manifest);
      await this.#publish([...deletions.values()], writes, staged);
    } catch (error) {
      await Promise.allSettled([...staged.values()].map((file) => rm(file, { force: true })));
      throw error;
    }
    for (const path of obsolete) this.#manifest.delete(path);
    for (const [path, entry] of writes) this.#manifest.set(path, [this.#fingerprint(entry)]);
    await this.#state.writeManifest(this.#manifest);
    return { written: writes.length, deleted: deletions.size };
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
    const [file, isFolder] = [this.#fileOf(path), entry.data === null];
    if (isFolder ? !stats.isDirectory() : !stats.isFile())
      throw new ActionError(
        `${file} is ${stats.isSymbolicLink() ? "a symbolic link" : `not a ${isFolder ? "folder" : "regular file"}`}, and the export does not replace it. Move it away.`,
      );
    if (await this.#isOwn(path, stats))
      return this.#isRecorded(path, entry) && (entry.isPublic || (stats.mode & WORLD_READABLE) === 0);
    // An existing folder keeps its mode, and is never deleted.
    if (!isFolder) this.#onWarning(`Replacing ${file}, whose content the export has not written.`);
    return isFolder;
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
        const mode = (isPublic ? 0o755 : 0o700) & this.#traits.modeMask;
        const existed = (await mkdir(file, { recursive: true, mode })) === undefined;
        if (existed) await chmod(file, ((await lstat(file)).mode & 0o7000) | mode);
      }
    }
    await forEachSettled(changedFolders, (path) => flushFolder(this.#fileOf(path)));
  }

  #isRecorded(path: string, entry: Entry): boolean {
    return this.#manifest.get(path)?.join() === this.#fingerprint(entry);
  }

  async #isOwn(path: string, stats: Stats): Promise<boolean> {
    const fingerprints = this.#manifest.get(path);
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
    if (!this.#stats.has(path)) this.#stats.set(path, read(parentOf(path)!));
    return this.#stats.get(path)!;
  }

  #fingerprint({ data, isPublic }: Entry): string {
    return `${data === null ? FOLDER : this.#hashOf(data)} ${isPublic ? "public" : "private"}`;
  }

  #hashOf(data: Uint8Array): string {
    if (!this.#hashes.has(data)) this.#hashes.set(data, createHash("sha256").update(data).digest("hex"));
    return this.#hashes.get(data)!;
  }

  #keyOf(path: string): string {
    return fileKey(path, this.#traits);
  }

  #fileOf(path: string): string {
    return join(this.#state.directory, path);
  }
}
