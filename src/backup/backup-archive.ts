import { UNLIMITED_MEMORY, type WorkingMemory } from "../base/working-memory.ts";
import { BackupRejectedError, damaged, isRejection } from "./backup-rejected-error.ts";
import { type Chunks, streamedThrough } from "./format/byte-stream.ts";
import type { BackupPassword } from "./format/frame-seal.ts";
import { decodeContent, decodeHeader, encodePart, type PartHeader } from "./format/part-codec.ts";
import type { BackupStore, StoredPart } from "./locations/store.ts";
import { counted, type Progress } from "./progress.ts";

/** The preamble and the header of a part end within this many bytes. */
const HEADER_BYTES_MAX = 4096;

/** A stored part whose header could be read. */
export interface Part extends StoredPart, PartHeader {}

/** A stored part that cannot be used. */
export interface DamagedPart extends StoredPart {
  readonly problem: BackupRejectedError;
}

/** All parts of a location, oldest first. */
export type Catalog = readonly (Part | DamagedPart)[];

/** Whether the header of a part could be read. */
export function isReadable(entry: Part | DamagedPart): entry is Part {
  return !("problem" in entry);
}

/** Whether a part is a backup of damaged data. Such a part is a series of its own, and is never continued. */
export function isPartial(entry: Part | DamagedPart): boolean {
  return isReadable(entry) && entry.to.damage !== undefined;
}

/** Whether an error says that one stored part is unusable, rather than that the store could not be reached. */
export function isDamage(error: unknown): error is BackupRejectedError {
  return isRejection(error, "broken", "cut", "foreign", "missing", "archived");
}

/** The backups in one location. It has no shared index that a crash could damage: each part describes itself. */
export class BackupArchive {
  readonly store: BackupStore;
  readonly progress: Progress;
  /** What a server can spare for work on these backups. A command-line tool has no limit. */
  readonly memory: WorkingMemory;
  readonly #password: BackupPassword | undefined;

  constructor(
    store: BackupStore,
    password?: BackupPassword,
    progress: Progress = () => {},
    memory: WorkingMemory = UNLIMITED_MEMORY,
  ) {
    this.memory = memory;
    this.store = store;
    this.progress = progress;
    this.#password = password;
  }

  /** Reads the headers of all parts. A damaged part does not hide the others. */
  async catalog(): Promise<Catalog> {
    this.progress("Listing the backups");
    const stored = (await this.store.list()).sort((a, b) => (a.name < b.name ? -1 : 1));
    const catalog: (Part | DamagedPart)[] = [];
    for (const { name, bytes } of stored) {
      this.progress("Listing the backups", catalog.length, stored.length);
      try {
        catalog.push({ ...(await this.#header(name, bytes)), bytes });
      } catch (problem) {
        if (!isDamage(problem)) throw problem;
        catalog.push({ name, bytes, problem });
      }
    }
    return catalog;
  }

  /** Like {@link catalog}, but rejects a location without backups. */
  async filledCatalog(): Promise<Catalog> {
    const catalog = await this.catalog();
    if (catalog.length > 0) return catalog;
    throw new BackupRejectedError(
      "missing",
      `There is no backup in ${this.store.location}: check the location`,
    );
  }

  /** The first line of a key file is the same for everybody, so it must not encrypt a backup. @throws BackupRejectedError */
  passwordWarnings(): string[] {
    const line = this.#password?.firstOfSeveral;
    if (line === undefined) return [];
    const problem = "Only the first line of the password file is the password";
    const otherwise = "If that line is the secret, remove the others";
    if (!line.isHeader) return [`${problem}. ${otherwise}`];
    throw new BackupRejectedError(
      "password",
      `${problem}, and it looks like a header or comment that anybody can guess. Use a file with one random line, and a new location. ${otherwise}`,
    );
  }

  /** Returns the parts that lead to `last`, beginning with their full backup. @throws BackupRejectedError */
  chainTo(last: Part | DamagedPart, catalog: Catalog): Part[] {
    const byName = new Map(catalog.map((entry) => [entry.name, entry]));
    const chain: Part[] = [];
    for (let entry = last; ;) {
      if (!isReadable(entry)) throw entry.problem;
      chain.push(entry);
      if (entry.parent === null) return chain.reverse();
      const parent = entry.parent < entry.name ? byName.get(entry.parent) : undefined;
      if (parent === undefined)
        throw damaged("missing", this.store.where(entry.parent), `${entry.name} continues it`);
      entry = parent;
    }
  }

  /** Yields the verified content of a part. */
  read({ name, bytes }: Part, step: string): Chunks {
    const stored = counted(this.store.read(name), step, bytes, this.progress);
    return streamedThrough(this.memory, decodeContent(stored, this.store.where(name), this.#password));
  }

  /** Stores a part, and removes it again if `check` finds it damaged. */
  async add(header: PartHeader, content: Chunks, check: (part: Part) => Promise<unknown>): Promise<Part> {
    const part = { ...header, bytes: 0 };
    const measured = counted(encodePart(header, content, this.#password), "", 0, (_step, done = 0) => {
      part.bytes = done;
    });
    await this.store.write(header.name, measured);
    try {
      await check(part);
    } catch (error) {
      if (isDamage(error) && error.kind !== "archived") await this.#withdraw(header.name, error);
      throw error;
    }
    return part;
  }

  async #withdraw(name: string, reason: BackupRejectedError): Promise<void> {
    try {
      await this.store.remove([name]);
    } catch (error) {
      if (!isRejection(error, "denied")) throw error;
      throw new BackupRejectedError(reason.kind, `${reason.message}. ${error.message}`);
    }
  }

  async #header(name: string, bytes: number): Promise<PartHeader> {
    const where = this.store.where(name);
    const start = this.store.read(name, Math.min(bytes, HEADER_BYTES_MAX));
    const header = await decodeHeader(start, where, this.#password);
    if (header.name === name) return header;
    throw new BackupRejectedError(
      "foreign",
      `${where} does not belong here: it was written as ${header.name}`,
    );
  }
}
