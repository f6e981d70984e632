import { Buffer } from "node:buffer";
import type { Disk, DiskFile } from "../../base/ports.ts";
import { allFinished, writeFlushed } from "./atomic-file.ts";
import { pathIn } from "./file-names.ts";

/** No start reads a file with this prefix, so it may be deleted at any time. */
const STAGED_PREFIX = "safety.next.";

/** A small file of the directory. */
export interface FileContent {
  readonly name: string;
  readonly bytes: Uint8Array;
}

interface Staged {
  readonly bytes: Uint8Array;
  /** Resolves when only the flush remains, which a new prediction need not wait for. */
  readonly written: Promise<void>;
  /** Whether the bytes have become durable. It never rejects. */
  readonly isFlushed: Promise<boolean>;
}

/**
 * Replaces files with the steps of `writeAtomically`, but can flush the temporary file in advance. If its content was
 * predicted correctly, a replacement waits only for the flush of the directory.
 */
export class StagedFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #staged = new Map<string, Staged>();
  /** Resolves when the replacement in progress has ended. It never rejects. */
  #replaced: Promise<unknown> = Promise.resolve();

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /** Flushes the predicted content in the background. If that fails, {@link replace} tries again and reports it. */
  stage({ name, bytes }: FileContent): Promise<boolean> {
    const earlier = this.#staged.get(name);
    const { promise: written, resolve } = Promise.withResolvers<void>();
    const write = Promise.all([earlier?.written, this.#replaced])
      .then(() => this.#write(name, (file) => file.write(bytes, 0).then(resolve)))
      .finally(resolve);
    const isFlushed = allFinished([earlier?.isFlushed, write]).then(
      () => true,
      () => false,
    );
    this.#staged.set(name, { bytes, written, isFlushed });
    return isFlushed;
  }

  /** Whether {@link stage} has been called with this content since the file was last replaced. */
  isStaged({ name, bytes }: FileContent): boolean {
    const staged = this.#staged.get(name);
    return staged !== undefined && Buffer.compare(staged.bytes, bytes) === 0;
  }

  /** Replaces the files in this order. They are durable when it resolves. Calls must not overlap. */
  replace(files: readonly FileContent[]): Promise<void> {
    const replaced = this.#replace(files);
    this.#replaced = replaced.catch(() => undefined);
    return replaced;
  }

  /** Resolves when no staged file is being written. */
  async settled(): Promise<void> {
    await Promise.all([...this.#staged.values()].map(({ isFlushed }) => isFlushed));
  }

  async #replace(files: readonly FileContent[]): Promise<void> {
    await allFinished(files.map((file) => this.#flush(file)));
    for (const { name } of files)
      await this.#disk.rename(this.#stagedPath(name), pathIn(this.#directory, name));
    await this.#disk.syncDirectory(this.#directory);
  }

  async #flush({ name, bytes }: FileContent): Promise<void> {
    const path = this.#stagedPath(name);
    const staged = this.#staged.get(name);
    this.#staged.delete(name);
    // Another program may have deleted or changed the file since it was staged.
    const found = (await staged?.isFlushed)
      ? await this.#disk.readFile(path).catch(() => undefined)
      : undefined;
    if (found === undefined || Buffer.compare(found, bytes) !== 0) await this.#write(name, bytes);
  }

  #write(name: string, content: Uint8Array | ((file: DiskFile) => Promise<void>)): Promise<void> {
    return writeFlushed(this.#disk, this.#stagedPath(name), content, { like: pathIn(this.#directory, name) });
  }

  #stagedPath(name: string): string {
    return pathIn(this.#directory, STAGED_PREFIX + name);
  }
}
