import type { Chunks } from "../format/byte-stream.ts";

/** A part as its store lists it. */
export interface StoredPart {
  readonly name: string;
  readonly bytes: number;
}

/** A place that holds the parts of backups. A part never changes after it has been written. */
export interface BackupStore {
  /** The path or URL, for messages. */
  readonly location: string;
  /** Names a part in a message. */
  where(name: string): string;
  /** The parts in any order. A location that does not exist yet has none. */
  list(): Promise<StoredPart[]>;
  /** The names of {@link list}. In a directory, they cost one call instead of one for each part. */
  names(): Promise<string[]>;
  /** Yields a part, or only its first `bytesMax` bytes. @throws BackupRejectedError if it is `missing` or `archived` */
  read(name: string, bytesMax?: number): Chunks;
  /** Adds a part durably. If `chunks` throws or the process dies, the part is either complete or absent. */
  write(name: string, chunks: Chunks): Promise<void>;
  /** Removes parts in the given order. @throws BackupRejectedError of the kind `denied` at the first protected one */
  remove(names: readonly string[]): Promise<void>;
  /** Closes connections. */
  close?(): void;
}
