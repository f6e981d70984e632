import { invariant } from "../../base/invariant.ts";
import type { Disk, DiskFile, Timer } from "../../base/ports.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { renameTemporary, writeFlushed } from "../directory/atomic-file.ts";
import {
  installName,
  isSnapshotLeftover,
  pathIn,
  type SnapshotCompression,
  snapshotName,
  TEMPORARY_SUFFIX,
} from "../directory/file-names.ts";
import { unlessMissing } from "../disk-errors.ts";
import { type Flushes, PacedFile } from "./paced-file.ts";
import { SnapshotEncoder } from "./snapshot-format.ts";
import type { SnapshotSource } from "./snapshot-port.ts";

export type { SnapshotCompression };

/** The default slice size. Serializing this much takes a fraction of a millisecond. */
const SLICE_BYTES = 64 * 1024;
/** Slices are buffered up to this size before they are compressed (in the thread pool) and written. */
const WRITE_BYTES = 256 * 1024;
/**
 * The file is flushed after this many bytes, because a write to the txn log waits for the flush that is in progress.
 * With 16 MiB, the p99 of writes during a snapshot is more than twice as long (decision 6).
 */
const FLUSHES_BESIDE_LOG: Flushes = { afterBytes: 1024 * 1024, pausesWrites: true };
/**
 * The log is closed during an install, and a leader may be waiting. So a usual snapshot is flushed only at its end, and
 * a large one also in the background, which leaves less for the last flush.
 */
const FLUSHES_OF_INSTALL: Flushes = { afterBytes: 64 * 1024 * 1024, pausesWrites: false };

interface WritePlan {
  readonly nameOf: typeof snapshotName;
  readonly flushes: Flushes;
  /** The file gets its name only after this has resolved. */
  readonly prerequisite?: Promise<void>;
}

export interface SnapshotStoreOptions {
  readonly disk: Disk;
  readonly timer: Timer;
  /** The directory of the snapshots (`DataDirectory.snapDir`). */
  readonly directory: string;
  /** How to compress new snapshots (`snapshot.compression.method`). By default they are not compressed. */
  readonly compression?: SnapshotCompression;
  /** `serializeLastProcessedZxid.enabled` (default true): write the last-zxid section. */
  readonly isLastZxidWritten?: boolean;
  /** How many bytes are serialized before yielding to the event loop. The default, 64 KiB, takes well under 1 ms. */
  readonly sliceBytes?: number;
}

export interface SnapshotFile {
  readonly path: string;
  readonly zxid: Zxid;
  /** Size of the file. */
  readonly bytes: number;
}

/** Writes snapshots. They are read during recovery, by snapshot-load.ts. */
export class SnapshotStore {
  readonly #options: SnapshotStoreOptions;
  #isWriting = false;
  #areLeftoversRemoved = false;

  constructor(options: SnapshotStoreOptions) {
    this.#options = options;
  }

  get isWriting(): boolean {
    return this.#isWriting;
  }

  /**
   * Writes a snapshot and makes it durable under its final name. It serializes one slice per event-loop turn and waits
   * when the disk falls behind. Only one write may run at a time, so check {@link isWriting} first. On failure it
   * rejects with a DiskError and leaves at most a `.tmp` file. An existing snapshot with the same zxid is then
   * untouched.
   */
  write(source: SnapshotSource): Promise<SnapshotFile> {
    return this.#writeAlone(source, { nameOf: snapshotName, flushes: FLUSHES_BESIDE_LOG });
  }

  /** Like {@link write}, but for `installSnapshot`. The file gets a staging name once `marked` has resolved. */
  writeForInstall(source: SnapshotSource, marked: Promise<void>): Promise<SnapshotFile> {
    return this.#writeAlone(source, {
      nameOf: installName,
      flushes: FLUSHES_OF_INSTALL,
      prerequisite: marked,
    });
  }

  async #writeAlone(source: SnapshotSource, plan: WritePlan): Promise<SnapshotFile> {
    invariant(!this.#isWriting, "one snapshot at a time");
    this.#isWriting = true;
    try {
      if (!this.#areLeftoversRemoved) await this.#removeLeftovers();
      this.#areLeftoversRemoved = true;
      return await this.#write(source, plan);
    } finally {
      this.#isWriting = false;
    }
  }

  /** Deletes the temporary snapshot files left by an interrupted process. */
  async #removeLeftovers(): Promise<void> {
    const { disk, directory } = this.#options;
    for (const name of (await disk.list(directory)).filter(isSnapshotLeftover)) {
      await disk.remove(pathIn(directory, name)).catch(unlessMissing);
    }
  }

  async #write(source: SnapshotSource, { nameOf, flushes, prerequisite }: WritePlan): Promise<SnapshotFile> {
    const { disk, directory, compression = "" } = this.#options;
    const path = pathIn(directory, nameOf(source.zxid, compression));
    let bytes = 0;
    const write = async (file: DiskFile): Promise<void> => {
      bytes = await this.#writeSlices(source, new PacedFile(file, flushes), compression);
    };
    await writeFlushed(disk, path + TEMPORARY_SUFFIX, write, { like: path });
    await renameTemporary(disk, path, prerequisite);
    await disk.syncDirectory(directory);
    return { path, zxid: source.zxid, bytes };
  }

  async #writeSlices(
    source: SnapshotSource,
    output: PacedFile,
    compression: SnapshotCompression,
  ): Promise<number> {
    const { timer, sliceBytes = SLICE_BYTES, isLastZxidWritten = true } = this.#options;
    const encoder = new SnapshotEncoder(source, { isLastZxidWritten });
    const compressor = await createCompressor(compression);
    // Snappy compresses on this thread, so it gets one slice at a time to keep pauses short.
    const gatheredMax = compression === "snappy" ? sliceBytes : WRITE_BYTES;
    // Two buffers alternate: one is filled while the other is written. Allocating per write would create 200 MB of
    // off-heap garbage for a million znodes, which makes V8 run about ten full collections per second.
    let gathered = new JuteWriter();
    let inFlight = new JuteWriter();
    let isDone = false;
    while (!isDone) {
      isDone = encoder.step(gathered, sliceBytes);
      if (isDone || gathered.length >= gatheredMax) {
        await output.write(await compressor.encode(gathered.bytes()));
        [gathered, inFlight] = [inFlight, gathered];
        gathered.reset();
      }
      if (!isDone) await new Promise<void>((resolve) => timer.soon(resolve));
    }
    await output.write(compressor.finish());
    return await output.finish();
  }
}

interface Compressor {
  encode(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
  finish(): Uint8Array;
}

const PLAIN: Compressor = { encode: (bytes) => bytes, finish: () => new Uint8Array(0) };

/** Creates the compressor. Compression is rarely used, so the codecs are loaded lazily. */
async function createCompressor(compression: SnapshotCompression): Promise<Compressor> {
  if (compression === "gz") return new (await import("./gzip-stream.ts")).GzipEncoder();
  if (compression === "snappy") return new (await import("./snappy-stream.ts")).SnappyEncoder();
  return PLAIN;
}
