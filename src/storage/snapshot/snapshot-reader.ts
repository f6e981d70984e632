import { totalmem } from "node:os";
import type { Disk } from "../../base/ports.ts";
import { JuteError } from "../../protocol/jute-reader.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { readAhead } from "../directory/file-chunks.ts";
import { pathIn, type SnapshotName } from "../directory/file-names.ts";
import { SnapshotDecoder } from "./snapshot-decoder.ts";
import type { SnapshotSink } from "./snapshot-port.ts";

const EXPANDED_BYTES_FLOOR = 64 * 1024 * 1024 * 1024;

/**
 * The limit on a snapshot's content, against decompression bombs. It has a margin above the memory, because a snapshot
 * has the whole path of each znode.
 */
export function expandedBytesMaxFor(compression: SnapshotName["compression"], memoryBytes: number): number {
  const isCompressed = compression === "gz" || compression === "snappy";
  return isCompressed ? Math.max(EXPANDED_BYTES_FLOOR, 4 * memoryBytes) : Number.POSITIVE_INFINITY;
}

export interface ReadSnapshotOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Raises the size limit of a path, and the size up to which data is read without verifying the file first. */
  readonly fieldBytesMax?: number | undefined;
  /** How many bytes are read and decoded before yielding to the event loop. The default is 1 MiB. */
  readonly chunkBytes?: number;
  readonly expandedBytesMax?: number;
}

export interface ReadSnapshot {
  /** The last-zxid section, if there is one. */
  readonly lastZxid: Zxid | undefined;
}

/**
 * Reads a snapshot file into a fresh sink and verifies every checksum. Throws JuteError if it is corrupt, NewerSnapshotError
 * if its format is too new, and DiskError if it cannot be read.
 *
 * Data may have any size, because the writer's `jute.maxbuffer` is unknown. A corrupt length must not fill the memory,
 * so oversized data is buffered only after a pass that skips it has verified the file.
 */
export async function readSnapshot(
  file: SnapshotName,
  sink: SnapshotSink,
  options: ReadSnapshotOptions,
): Promise<ReadSnapshot> {
  const { fieldBytesMax } = options;
  const decoder = new SnapshotDecoder(sink, {
    fieldBytesMax,
    oversized: sink === NOWHERE ? "skip" : "buffer",
  });
  let needsVerifying = sink !== NOWHERE;
  try {
    for await (const _ of decodeChunks(file, decoder, options)) {
      if (!needsVerifying || decoder.excess === undefined) continue;
      await readSnapshot(file, NOWHERE, options);
      needsVerifying = false;
    }
    decoder.finish();
  } catch (error) {
    // A corrupt length would otherwise look like a file that was never finished.
    throw sink === NOWHERE && error instanceof JuteError ? (decoder.excess ?? error) : error;
  }
  return { lastZxid: decoder.lastZxid };
}

/** Pushes a file's content into `decoder`, and yields after each chunk. */
async function* decodeChunks(
  file: SnapshotName,
  decoder: SnapshotDecoder,
  options: ReadSnapshotOptions,
): AsyncGenerator<void> {
  const { disk, directory, chunkBytes } = options;
  const chunks = readAhead(disk, pathIn(directory, file.name), chunkBytes);
  let expandedLeft = options.expandedBytesMax ?? expandedBytesMaxFor(file.compression, totalmem());
  const push = (bytes: Uint8Array): void => {
    expandedLeft -= bytes.length;
    if (expandedLeft < 0) throw new JuteError("the file expands to more than a snapshot can be");
    decoder.push(bytes);
  };
  // Compressed snapshots are rare, so their codecs are loaded lazily.
  if (file.compression === "snappy") {
    const { SnappyDecoder } = await import("./snappy-stream.ts");
    const snappy = new SnappyDecoder();
    for await (const chunk of chunks) yield snappy.decode(chunk, push);
    snappy.finish();
  } else if (file.compression === "gz") {
    const { gunzip } = await import("./gzip-stream.ts");
    for await (const chunk of gunzip(chunks)) yield push(chunk);
  } else {
    for await (const chunk of chunks) yield push(chunk);
  }
}

/** Verifies a snapshot's checksums without keeping its contents. Returns what is wrong, or undefined if it is valid. */
export async function verifySnapshot(
  file: SnapshotName,
  options: ReadSnapshotOptions,
): Promise<string | undefined> {
  try {
    await readSnapshot(file, NOWHERE, options);
    return undefined;
  } catch (error) {
    if (error instanceof JuteError) return error.message;
    throw error;
  }
}

/** A sink for a read that only verifies. */
export const NOWHERE: SnapshotSink = {
  session: () => undefined,
  acl: () => undefined,
  node: () => undefined,
  digest: () => undefined,
};
