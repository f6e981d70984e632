import { Buffer } from "node:buffer";
import type { Database } from "../../src/core/tree/database.ts";
import type { SnapshotWalk } from "../../src/core/zab/snapshot-walk.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { SnapshotDecoder } from "../../src/storage/snapshot/snapshot-decoder.ts";
import { emptyDatabase } from "../world.ts";

/** A txn or a snapshot. Bytes are hexadecimal throughout the model, so that JSON identifies a value. */
export interface Stored {
  readonly zxid: Zxid;
  readonly hex: string;
}

/** What survives a crash of a member. */
export interface ModelDisk {
  log: Stored[];
  snapshot?: Stored;
  accepted: number;
  current: number;
  starts: number;
}

export function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}

export function bytesOf(hex: string): Uint8Array {
  return Uint8Array.from(Buffer.from(hex, "hex"));
}

export function snapshotOf(zxid: Zxid, walk: Pick<SnapshotWalk, "writeNext">): Stored {
  const out = new JuteWriter();
  while (!walk.writeNext(out, 1 << 20));
  return { zxid, hex: hexOf(out.take()) };
}

export function recover({ snapshot, log }: Pick<ModelDisk, "snapshot" | "log">): Database {
  const database = emptyDatabase();
  if (snapshot !== undefined) {
    new SnapshotDecoder(database, { isBare: true, fieldBytesMax: 1 << 20 }).take(bytesOf(snapshot.hex));
    database.snapshotLoaded(snapshot.zxid);
  }
  for (const { hex } of log) database.replay(bytesOf(hex));
  return database;
}

/** A write is the creation of a session, so a history is a set of sessions. */
export function historyOf(database: Database): string[] {
  return [...database.sessions.keys()].sort();
}
