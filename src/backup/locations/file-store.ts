import { Buffer } from "node:buffer";
import { basename, dirname } from "node:path";
import type { Disk, DiskReader, Rng } from "../../base/ports.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { pathIn } from "../../storage/directory/file-names.ts";
import { BackupRejectedError, damaged, notABackup } from "../backup-rejected-error.ts";
import { ByteStream, type Chunks, int32 } from "../format/byte-stream.ts";
import { checksum, TAG_BYTES } from "../format/frame-seal.ts";
import {
  BACKUP_MODE,
  isDraftRemoved,
  makeDurableDirectory,
  readRange,
  removeLeftovers,
  writeChunks,
} from "./disk-streams.ts";
import type { BackupStore, StoredPart } from "./store.ts";

const MAGIC = Buffer.from("ZKBKFILE");
/** The length of the index, its checksum and the magic. */
const TRAILER_BYTES = 4 + TAG_BYTES + MAGIC.length;
const INDEX_BYTES_MAX = 64 * 1024 * 1024;
const DRAFT_SUFFIX = /^\.\d+\.unfinished(\.tmp)?$/;

interface IndexRow extends StoredPart {
  readonly offset: number;
}

type NamedChunks = readonly [name: string, chunks: Chunks];

/** Keeps all parts in one file, followed by an index. Each change writes a new file, which then replaces the old. */
export class FileStore implements BackupStore {
  readonly location: string;
  readonly #disk: Disk;
  readonly #rng: Rng;

  constructor(disk: Disk, rng: Rng, path: string) {
    this.location = path;
    this.#disk = disk;
    this.#rng = rng;
  }

  where(name: string): string {
    return `${this.location} (part ${name})`;
  }

  async list(): Promise<StoredPart[]> {
    // An empty file is what `mktemp` leaves for us to fill.
    if (!(await this.#disk.size(this.location))) return [];
    const reader = await this.#disk.openRead(this.location);
    return readIndex(reader, this.location).finally(() => reader.close());
  }

  async names(): Promise<string[]> {
    return (await this.list()).map(({ name }) => name);
  }

  async *read(name: string, bytesMax = Number.POSITIVE_INFINITY): Chunks {
    const reader = await this.#disk.openRead(this.location);
    try {
      const row = (await readIndex(reader, this.location)).find((other) => other.name === name);
      if (row === undefined) throw damaged("missing", this.where(name), "another process has removed it");
      yield* readRange(reader, row.offset, row.offset + Math.min(row.bytes, bytesMax));
    } finally {
      await reader.close();
    }
  }

  write(name: string, chunks: Chunks): Promise<void> {
    return this.#rewrite([[name, chunks]], []);
  }

  remove(names: readonly string[]): Promise<void> {
    return this.#rewrite([], names);
  }

  async #rewrite(added: readonly NamedChunks[], removed: readonly string[]): Promise<void> {
    const disk = this.#disk;
    const directory = dirname(this.location);
    const name = basename(this.location);
    const draft = `${name}.${this.#rng.uint32()}.unfinished`;
    const before = await this.list();
    const kept = before.filter((part) => !removed.includes(part.name));
    const parts = [...added, ...kept.map((part): NamedChunks => [part.name, this.read(part.name)])];
    const changed = () =>
      new BackupRejectedError("usage", `Another backup has changed ${this.location} meanwhile: try again`);
    const explain = (error: unknown): never => {
      throw isDraftRemoved(error) ? changed() : error;
    };
    await makeDurableDirectory(disk, directory);
    await writeAtomically(
      disk,
      directory,
      draft,
      (file) => writeChunks(file, encodeFile(parts)),
      BACKUP_MODE,
    ).catch(explain);
    // Removing the other drafts makes a concurrent writer's rename fail. If it came first, the comparison shows that.
    const isDraft = (other: string) => other.startsWith(name) && DRAFT_SUFFIX.test(other.slice(name.length));
    await removeLeftovers(disk, directory, (other) => other !== draft && isDraft(other));
    if (JSON.stringify(await this.list()) !== JSON.stringify(before)) throw changed();
    await disk.rename(pathIn(directory, draft), this.location).catch(explain);
    await disk.syncDirectory(directory);
  }
}

async function* encodeFile(parts: readonly NamedChunks[]): Chunks {
  const rows: IndexRow[] = [];
  let position = MAGIC.length;
  yield MAGIC;
  for (const [name, chunks] of parts) {
    const offset = position;
    for await (const chunk of chunks) {
      position += chunk.length;
      yield chunk;
    }
    rows.push({ name, offset, bytes: position - offset });
  }
  const index = Buffer.from(JSON.stringify(rows));
  yield Buffer.concat([index, int32(index.length), checksum(index), MAGIC]);
}

async function readIndex(reader: DiskReader, path: string): Promise<IndexRow[]> {
  const read = (start: number, length: number) =>
    new ByteStream(readRange(reader, Math.max(0, start), start + length)).take(length);
  if (!(await read(0, MAGIC.length)).equals(MAGIC.subarray(0, reader.size))) throw notABackup(path);
  const trailerAt = reader.size - TRAILER_BYTES;
  const trailer = await read(trailerAt, TRAILER_BYTES);
  if (!trailer.subarray(4 + TAG_BYTES).equals(MAGIC)) {
    throw damaged("cut", path, `it ends after ${reader.size} bytes, without its index`);
  }
  const length = Math.min(trailer.readUInt32BE(), INDEX_BYTES_MAX);
  const index = await read(trailerAt - length, length);
  if (!checksum(index).equals(trailer.subarray(4, 4 + TAG_BYTES))) {
    throw damaged("broken", path, "its index does not match its checksum");
  }
  return JSON.parse(index.toString());
}
