import { randomInt } from "node:crypto";
import { Database, type DatabaseOptions } from "../core/tree/database.ts";
import { JuteWriter } from "../protocol/jute-writer.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { SnapshotDecoder } from "../storage/snapshot/snapshot-decoder.ts";
import { SnapshotEncoder } from "../storage/snapshot/snapshot-format.ts";
import type { SnapshotSource } from "../storage/snapshot/snapshot-port.ts";
import { type Chunks, copyInChunks } from "./format/byte-stream.ts";

/** The limit for one txn or znode. The `jute.maxbuffer` of the server that wrote it is not known here. */
export const FIELD_BYTES_MAX = 1024 * 1024 * 1024;
const SLICE_BYTES = 64 * 1024;

/**
 * The options of a database that can hold the data of any server. It needs no extended types: nothing expires here, and
 * the owner of a TTL znode is stored as it is.
 */
export function databaseOptions(): DatabaseOptions {
  return {
    hasDigest: true,
    hasExtendedTypes: false,
    emulate353TTLNodes: false,
    hashSeed: randomInt(2 ** 31),
  };
}

/** Creates a database that can hold the data of any server. */
export function emptyDatabase(): Database {
  return new Database(databaseOptions());
}

/** Yields a database as a snapshot file. The database must not change meanwhile. */
export async function* encodeSnapshot(database: Database): Chunks {
  yield* encodeSource(database.snapshotSource());
}

/** Yields a snapshot file. */
export async function* encodeSource(source: SnapshotSource): Chunks {
  const encoder = new SnapshotEncoder(source, { isLastZxidWritten: true });
  const out = new JuteWriter(2 * SLICE_BYTES);
  for (let isDone = false; !isDone; out.reset()) {
    isDone = encoder.step(out, SLICE_BYTES);
    yield* copyInChunks(out.bytes());
  }
}

/** Loads a snapshot that holds the data at exactly `zxid`. @throws JuteError */
export async function decodeSnapshot(chunks: Chunks, zxid: Zxid): Promise<Database> {
  const database = emptyDatabase();
  const decoder = new SnapshotDecoder(database, { fieldBytesMax: FIELD_BYTES_MAX });
  for await (const chunk of chunks) decoder.push(chunk);
  decoder.finish();
  database.snapshotLoaded(zxid);
  return database;
}
