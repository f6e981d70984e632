// The framing of an ensemble member's safety files (decision 44): a format number, the fields, and a checksum.
import { Buffer } from "node:buffer";
import type { Disk } from "../../base/ports.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { epochOf, type Zxid } from "../../protocol/zxid.ts";
import { adlerOf } from "../checksum.ts";
import { writeAtomically } from "./atomic-file.ts";
import { pathIn } from "./file-names.ts";

/** The file with the zxid of a txn that the member knows to be committed. */
export const COMMITTED = "safety.committed";

/** The file with the last txn that a member's directory had before a standalone server was started on it. */
export const STANDALONE = "safety.standalone";

const FORMAT = 1;
const CHECKSUM_BYTES = 4;

/** Frames the fields that `write` writes. */
export function encodeSafetyRecord(write: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter(64);
  writer.writeInt(FORMAT);
  write(writer);
  writer.writeInt(adlerOf(writer.bytes()) | 0);
  return writer.bytes();
}

/** Returns a reader of the fields, or undefined if the file is damaged or of a newer format. */
export function decodeSafetyRecord(file: Uint8Array): JuteReader | undefined {
  const bytes = Buffer.from(file);
  const body = bytes.subarray(0, -CHECKSUM_BYTES);
  const isIntact = body.length > 4 && adlerOf(body) === bytes.readUInt32BE(body.length);
  return isIntact && body.readInt32BE(0) === FORMAT ? new JuteReader(body.subarray(4)) : undefined;
}

/** The last txn that an ensemble member has recorded as committed, if it has. */
export function recordedCommit(disk: Disk, snapDir: string): Promise<Zxid | undefined> {
  return readZxidRecord(disk, pathIn(snapDir, COMMITTED));
}

/**
 * The txn after which a standalone server has written into a member's directory, if one has. The record is out of date
 * once the directory has been synchronized again, which Apache does without removing it.
 */
export async function standaloneAfter(
  disk: Disk,
  snapDir: string,
  lastZxid: Zxid,
): Promise<Zxid | undefined> {
  const after = await readZxidRecord(disk, pathIn(snapDir, STANDALONE));
  if (after === undefined || epochOf(after) !== epochOf(lastZxid) || after >= lastZxid) return undefined;
  return ((await recordedCommit(disk, snapDir)) ?? after) > after ? undefined : after;
}

/** Called before a standalone server writes. It continues the member's epoch, in which the ensemble has other txns. */
export async function recordStandaloneStart(disk: Disk, snapDir: string, lastZxid: Zxid): Promise<void> {
  if (epochOf(lastZxid) <= 0 || (await disk.size(pathIn(snapDir, "currentEpoch"))) === undefined) return;
  if ((await standaloneAfter(disk, snapDir, lastZxid)) !== undefined) return;
  await writeAtomically(
    disk,
    snapDir,
    STANDALONE,
    encodeSafetyRecord((writer) => writer.writeZxid(lastZxid)),
  );
}

async function readZxidRecord(disk: Disk, path: string): Promise<Zxid | undefined> {
  if ((await disk.size(path)) === undefined) return undefined;
  return decodeSafetyRecord(await disk.readFile(path))?.readZxid();
}
