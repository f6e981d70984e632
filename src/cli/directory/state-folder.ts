import { randomUUID } from "node:crypto";
import type { Stats } from "node:fs";
import { lstat, mkdir, readdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ActionError } from "../../actions/action-error.ts";
import { replaceFile } from "../../base/replace-file.ts";
import { type NameRules, STATE_FOLDER } from "./file-names.ts";
import { type Manifest, manifestText, parseManifest } from "./manifest.ts";

const TEMPORARY_PREFIX = "tmp-";
const IS_WINDOWS = process.platform === "win32";
const PATH_BYTES_MAX = process.platform === "linux" || IS_WINDOWS ? 4095 : 1023;

/** By how much the clock of a file server may be ahead. */
const FILE_CLOCK_SKEW_MS = 60_000;

/** Resolves with undefined if nothing is at the path. */
export function lstatIfPresent(path: string): Promise<Stats | undefined> {
  return lstat(path).catch((error: NodeJS.ErrnoException) =>
    error.code === "ENOENT" ? undefined : Promise.reject(error),
  );
}

/** The export's own folder inside an exported directory. */
export class StateFolder {
  readonly directory: string;
  readonly path: string;
  /** Lists the files of a lost tree. The operator deletes it to accept the new tree. */
  readonly lostList: string;
  readonly #manifest: string;
  readonly #root: string;

  /** @param directory an absolute path */
  constructor(directory: string, root: string) {
    this.directory = directory;
    this.path = join(directory, STATE_FOLDER);
    this.#manifest = join(this.path, "manifest.json");
    this.lostList = join(this.path, "lost-tree.json");
    this.#root = root;
  }

  /** Creates the directory and this folder if they are missing, and resolves with whether they were. */
  async create(): Promise<boolean> {
    const stats = await lstatIfPresent(this.path);
    if (stats?.isDirectory()) return false;
    if (stats !== undefined) throw new ActionError(`${this.path} is not a folder. Move it away.`);
    await mkdir(dirname(this.directory), { recursive: true });
    // An open ACL does not make a znode public if the ensemble admits only clients with a login.
    await mkdir(this.directory, { recursive: true, mode: 0o700 });
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    return true;
  }

  /** Deletes the temporary files of a killed process, and probes the file system. */
  async prepare(): Promise<NameRules> {
    for (const name of await readdir(this.path))
      if (name.startsWith(TEMPORARY_PREFIX)) await rm(join(this.path, name), { recursive: true });
    const probe = (name: string): string => join(this.path, TEMPORARY_PREFIX + name);
    await mkdir(probe("a\u00e9"));
    const traits = {
      isWindows: IS_WINDOWS,
      ignoresCase: (await lstatIfPresent(probe("A\u00e9"))) !== undefined,
      ignoresNormalization: (await lstatIfPresent(probe("ae\u0301"))) !== undefined,
      pathBytesMax: PATH_BYTES_MAX - Buffer.byteLength(this.directory),
    };
    await rm(probe("a\u00e9"), { recursive: true });
    return traits;
  }

  /** @throws ActionError if the manifest is damaged, or belongs to another znode */
  async readManifest(rules: NameRules): Promise<Manifest> {
    const stats = await lstatIfPresent(this.#manifest);
    if (stats === undefined)
      return { root: this.#root, entries: new Map(), ephemerals: new Set(), writtenAtMs: 0 };
    // With a time in the future, every new tree would pass for the exported one, and its files would be deleted.
    const writtenAtMs = stats.mtimeMs > Date.now() + FILE_CLOCK_SKEW_MS ? 0 : stats.mtimeMs;
    const stored = parseManifest(await readFile(this.#manifest, "utf8"), rules, writtenAtMs);
    if (stored?.root === this.#root) return stored;
    const reason =
      stored === undefined
        ? `${this.#manifest} is damaged`
        : `${this.directory} is an export of ${stored.root}`;
    throw new ActionError(
      `${reason}. Choose another directory, or delete ${this.path} and the outdated files.`,
    );
  }

  writeManifest(manifest: Manifest): Promise<void> {
    return this.#write(this.#manifest, manifestText(manifest));
  }

  /** Resolves with undefined if the list is damaged. */
  async readLost(): Promise<string[] | undefined> {
    try {
      const paths: unknown = JSON.parse(await readFile(this.lostList, "utf8"));
      return Array.isArray(paths) && paths.every((path) => typeof path === "string") ? paths : undefined;
    } catch (error) {
      if (error instanceof SyntaxError) return undefined;
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
      throw error;
    }
  }

  async writeLost(paths: readonly string[]): Promise<void> {
    if (paths.length === 0) await rm(this.lostList, { force: true });
    else await this.#write(this.lostList, `${JSON.stringify(paths, undefined, 2)}\n`);
  }

  #write(file: string, text: string): Promise<void> {
    return replaceFile(file, text, { temporary: join(this.path, TEMPORARY_PREFIX + randomUUID()) });
  }
}
