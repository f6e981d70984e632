// The framing of the safety files (decision 44): a format number, the fields, and a checksum.
import { Buffer } from "node:buffer";
import type { Disk } from "../../base/ports.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { JuteWriter } from "../../protocol/jute-writer.ts";
import { epochOf, type Zxid } from "../../protocol/zxid.ts";
import { adlerOf } from "../checksum.ts";
import { StartRejectedError } from "../start-rejected-error.ts";
import { writeAtomically } from "./atomic-file.ts";
import { pathIn } from "./file-names.ts";

/** The file with the zxid of a txn that the member knows to be committed. */
export const COMMITTED = "safety.committed";

/** The file with a member's recent epochs. */
export const LINEAGE = "safety.lineage";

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

/** Whether a member has committed txns in this directory, and no standalone server has taken it over since. */
export async function isMemberDirectory(disk: Disk, snapDir: string): Promise<boolean> {
  // Up to 0.11.0, a server that runs alone has kept the commit record, but has no epoch files or has noted its takeover.
  if (!(await has(disk, snapDir, COMMITTED)) || !(await has(disk, snapDir, "currentEpoch"))) return false;
  const after = await readZxidRecord(disk, pathIn(snapDir, STANDALONE));
  return after === undefined || ((await recordedCommit(disk, snapDir)) ?? after) > after;
}

/**
 * Keeps a member that has lost its `server.N` lines from serving beside its ensemble. The operator confirms by deleting
 * the commit record, which Apache does not write either. The epoch files stay, because they hold the member's promises.
 *
 * @throws StartRejectedError if a member has used the directory last
 */
export async function rejectMemberDirectory(disk: Disk, snapDir: string): Promise<void> {
  if (!(await isMemberDirectory(disk, snapDir))) return;
  throw new StartRejectedError(
    "member-data-standalone",
    `${snapDir} belongs to a member of an ensemble, but the configuration describes a standalone server.`,
    {
      file: snapDir,
      fixes:
        "Restore the server.N lines. If the server is to run alone, and the ensemble is never to get its writes, " +
        `delete ${pathIn(snapDir, COMMITTED)}.`,
    },
  );
}

/** Called before a standalone server writes. It continues the member's epoch, in which the ensemble has other txns. */
export async function recordStandaloneStart(disk: Disk, snapDir: string, lastZxid: Zxid): Promise<void> {
  if (epochOf(lastZxid) <= 0) return;
  if (!(await has(disk, snapDir, "currentEpoch")) && !(await has(disk, snapDir, LINEAGE))) return;
  if ((await standaloneAfter(disk, snapDir, lastZxid)) !== undefined) return;
  await writeZxidRecord(disk, snapDir, STANDALONE, lastZxid);
}

/** Atomically replaces a safety file that holds one zxid. */
export function writeZxidRecord(disk: Disk, snapDir: string, name: string, zxid: Zxid): Promise<void> {
  const bytes = encodeSafetyRecord((writer) => writer.writeZxid(zxid));
  return writeAtomically(disk, snapDir, name, bytes);
}

/** The first zxid of a safety file, or undefined if the file is missing, damaged or of a newer format. */
export async function readZxidRecord(disk: Disk, path: string): Promise<Zxid | undefined> {
  if ((await disk.size(path)) === undefined) return undefined;
  return decodeSafetyRecord(await disk.readFile(path))?.readZxid();
}

async function has(disk: Disk, snapDir: string, name: string): Promise<boolean> {
  return (await disk.size(pathIn(snapDir, name))) !== undefined;
}
