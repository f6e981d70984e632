import { randomUUID } from "node:crypto";
import type { Stats } from "node:fs";
import { lstat, mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { ActionError } from "../../actions/action-error.ts";
import { replaceFile, stageFile } from "../../base/replace-file.ts";
import { DATA_FILE, type NameRules, nameIssue, STATE_FOLDER } from "./file-names.ts";

const MANIFEST_FORMAT = "menagerie-directory/1";
const TEMPORARY_PREFIX = "tmp-";
const IS_WINDOWS = process.platform === "win32";
const PATH_BYTES_MAX = process.platform === "linux" || IS_WINDOWS ? 4095 : 1023;

/**
 * The fingerprints of what the export has written at each path. There are several while the entry is being replaced,
 * so that a later process recognizes either version.
 */
export type Manifest = Map<string, readonly string[]>;

/** What the export has to know about the file system. */
export interface FileSystemTraits extends NameRules {
  /** The permission bits that the umask leaves. */
  readonly modeMask: number;
}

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
  readonly #manifest: string;
  readonly #root: string;

  /** @param directory an absolute path */
  constructor(directory: string, root: string) {
    this.directory = directory;
    this.path = join(directory, STATE_FOLDER);
    this.#manifest = join(this.path, "manifest.json");
    this.#root = root;
  }

  /** Creates the directory and this folder if they are missing, and resolves with whether they were. */
  async create(): Promise<boolean> {
    const stats = await lstatIfPresent(this.path);
    if (stats?.isDirectory()) return false;
    if (stats !== undefined) throw new ActionError(`${this.path} is not a folder. Move it away.`);
    await mkdir(this.directory, { recursive: true });
    await mkdir(this.path, { recursive: true, mode: 0o700 });
    return true;
  }

  /** Deletes the temporary files of a killed process, and probes the file system. */
  async prepare(): Promise<FileSystemTraits> {
    for (const name of await readdir(this.path))
      if (name.startsWith(TEMPORARY_PREFIX)) await rm(join(this.path, name), { recursive: true });
    const probe = (name: string): string => join(this.path, TEMPORARY_PREFIX + name);
    await mkdir(probe("a\u00e9"));
    const traits = {
      isWindows: IS_WINDOWS,
      ignoresCase: (await lstatIfPresent(probe("A\u00e9"))) !== undefined,
      ignoresNormalization: (await lstatIfPresent(probe("ae\u0301"))) !== undefined,
      pathBytesMax: PATH_BYTES_MAX - Buffer.byteLength(this.directory),
      modeMask: (await lstat(probe("a\u00e9"))).mode & 0o777,
    };
    await rm(probe("a\u00e9"), { recursive: true });
    return traits;
  }

  /** @throws ActionError if the manifest is damaged, or belongs to another znode */
  async readManifest(rules: NameRules): Promise<Manifest> {
    if ((await lstatIfPresent(this.#manifest)) === undefined) return new Map();
    const stored = parseManifest(await readFile(this.#manifest, "utf8"), rules);
    if (stored?.root === this.#root) return stored.manifest;
    const reason =
      stored === undefined
        ? `${this.#manifest} is damaged`
        : `${this.directory} is an export of ${stored.root}`;
    throw new ActionError(
      `${reason}. Choose another directory, or delete ${this.path} and the outdated files.`,
    );
  }

  async writeManifest(manifest: Manifest): Promise<void> {
    const stored = { format: MANIFEST_FORMAT, root: this.#root, entries: [...manifest] };
    await replaceFile(this.#manifest, JSON.stringify(stored), {
      temporary: join(this.path, TEMPORARY_PREFIX + randomUUID()),
    });
  }

  /** Writes a durable temporary file, and resolves with its path. */
  async stage(data: Uint8Array | string, mode: number): Promise<string> {
    const path = join(this.path, TEMPORARY_PREFIX + randomUUID());
    await stageFile(path, data, { mode });
    return path;
  }
}

function parseManifest(text: string, rules: NameRules): { root: string; manifest: Manifest } | undefined {
  const isName = (name: string): boolean => name === DATA_FILE || nameIssue(name, rules) === undefined;
  try {
    const { format, root, entries } = JSON.parse(text);
    const isValid = (entries as [string, unknown[]][]).every(
      ([path, fingerprints]) =>
        path.startsWith("/") &&
        path.split("/").slice(1).every(isName) &&
        fingerprints.every((each) => typeof each === "string"),
    );
    return format === MANIFEST_FORMAT && isValid ? { root, manifest: new Map(entries) } : undefined;
  } catch {
    return undefined;
  }
}
